import { readFile } from "node:fs/promises";
import type { RequestOf, ResponseOf } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { Core } from "../../core/core.ts";
import { k8sdTargetsOf } from "../../core/ledger/member-addresses.ts";
import { createPeerClient, type PeerClient } from "../../core/peers/client.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import { fingerprint } from "../../core/pki/fingerprint.ts";
import { createTransfers } from "./disk/transfers.ts";
import { createVolumeStore } from "./disk/volume-store.ts";

type NodeCall = "createVolume" | "maintainVolume" | "inspectVolumes" | "deleteVolume" | "offerVolume" | "volumeJob";

type Handlers = { readonly [N in NodeCall]: (request: RequestOf<N>, signal: AbortSignal) => Promise<ResponseOf<N>> };

/** Calls a node by its name. Errors name the node. */
export type AskNode = <N extends NodeCall>(
  node: string,
  name: N,
  request: RequestOf<N>,
  signal: AbortSignal,
) => Promise<ResponseOf<N>>;

export type NodeCalls = ReturnType<typeof createNodeCalls>;

/** Short, because callers retry themselves. */
const retryForMs = 3_000;

/** The work that control planes ask of the node with a volume: this node's handlers, and the calls to any node. */
export function createNodeCalls(
  core: Pick<Core, "host" | "paths" | "self" | "members" | "nodeKey">,
  closing: AbortSignal,
) {
  const store = createVolumeStore(core.host, closing);
  const transfers = createTransfers(
    {
      run: core.host.run,
      fetch: (node, ticket, signal) => calling(node, (client) => client.volume(ticket, signal)),
    },
    closing,
  );
  const handlers: Handlers = {
    createVolume: store.create,
    maintainVolume: store.maintain,
    inspectVolumes: store.inspect,
    volumeJob: transfers.job,
    offerVolume: async ({ path, ticket }) => {
      transfers.offer(path, ticket);
      return {};
    },
    deleteVolume: async ({ path }, signal) => {
      await transfers.cancel(path);
      await store.delete(path, signal);
      return {};
    },
  };

  async function clientFor(member: KnownMember): Promise<PeerClient> {
    const { spec, via } = core.self();
    return createPeerClient({
      ...k8sdTargetsOf([member]),
      fingerprint: via?.fingerprint ?? fingerprint(await readFile(core.paths.clusterCert, "utf8")),
      ...(member.role === "worker" && { workerKey: member.publicKeyFingerprint }),
      identity: core.nodeKey.certificate(spec.name),
      retryForMs,
    });
  }

  async function calling<T>(node: string, call: (client: PeerClient) => Promise<T>): Promise<T> {
    const member = core.members().find(({ name }) => name === node);
    if (member === undefined) throw new AppError("not-found", "it is not a member of the cluster");
    return call(await clientFor(member)).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
      if (error.message === "Not Found")
        throw new AppError("conflict", "its k8sd is too old", { remedy: "Upgrade it." });
      if (error.details.unreachable !== true) throw error;
      throw new AppError("unavailable", `cannot reach k8sd at ${member.k8sdAddress}`, {
        remedy: "Start it, or open this port to the other nodes.",
      });
    });
  }

  const ask: AskNode = async (node, name, request, signal) => {
    try {
      if (node === core.self().spec.name) return await handlers[name](request, signal);
      return await calling(node, (client) => client.ask(name, request, signal));
    } catch (error) {
      signal.throwIfAborted();
      const { kind = "internal", remedy = undefined } = error instanceof AppError ? error : {};
      throw new AppError(kind, `node ${node}: ${errorText(error)}`, remedy === undefined ? {} : { remedy });
    }
  };

  return { handlers, archive: transfers.archive, ask };
}
