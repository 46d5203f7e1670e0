import { readFile } from "node:fs/promises";
import type { MoveMemberRequest } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { type FileSpec, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { enabledComponents } from "../../core/components/all-components.ts";
import type { ComponentSpec } from "../../core/components/component.ts";
import { etcd } from "../../core/components/etcd.ts";
import { listenAddressOf } from "../../core/ledger/member-addresses.ts";
import { awaitService } from "../../core/node/await-service.ts";
import type { MemberRuntime, NodeContext } from "../../core/node/context.ts";
import { addressRows, certificateFile, renewOwn, requestsOf } from "../../core/node/own-certificates.ts";
import { type LocalNode, serviceStages } from "../../core/node/record.ts";
import type { IdentityStore } from "../../core/node-db/identity.ts";
import type { Executors, StepContext } from "../../core/operations/plan.ts";
import type { PeerClient } from "../../core/peers/client.ts";
import { readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";
import { peerAdvice } from "./choose-new-address.ts";
import type { AddressInput, AddressStep } from "./plan.ts";
import { type TellDeps, tellCluster, tellPeers } from "./record-address.ts";

export interface AddressDeps extends TellDeps, Pick<NodeContext, "host" | "log" | "now" | "seal"> {
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  /** Connects a worker to a control plane. */
  readonly link: (input: LocalNode) => Promise<PeerClient | undefined>;
  readonly runtime: MemberRuntime;
}

/** An election takes two seconds. Other members may have moved too and be unreachable. */
const quorumMs = 20_000;
const tellMs = 20_000;

export function createAddressExecutors(deps: AddressDeps): Executors<AddressStep, AddressInput, undefined> {
  const { host, log } = deps;
  const { services } = host;

  async function renew({ before, after: input }: AddressInput, context: StepContext): Promise<readonly FileSpec[]> {
    if (input.spec.role === "worker") {
      const link = await deps.link(input);
      if (link === undefined)
        throw new AppError("unavailable", "cannot ask for certificates: no control plane is known");
      const { pki } = await link
        .ask("moveMember", await moveRequest(before, input), context.signal)
        .catch(withPeerAdvice);
      return addressRows(input).flatMap((row) => {
        const content = pki[`${row.name}-crt`];
        return content === undefined ? [] : [{ path: certificateFile(input, row, "crt"), content, mode: 0o600 }];
      });
    }
    const secrets = await readClusterSecrets(host.paths, await deps.seal());
    const renewed = await renewOwn(input, secrets, new Date(deps.now()), { keepsNames: true, former: before });
    const foreign = renewed.foreign.map(({ title }) => title);
    if (foreign.length > 0) {
      const note = `these lack the new address until you replace them: ${foreign.join(", ")}`;
      context.progress({ done: 0, of: 1, note });
      log.warn({ foreign }, "Certificates of external CAs lack the new address");
    }
    return renewed.files;
  }

  /** Components that differ between the two nodes, in start order. */
  function changed({ before, after }: AddressInput): readonly ComponentSpec[] {
    const names = serviceStages(after).flat();
    return enabledComponents(after.spec).filter(
      (component) =>
        names.includes(component.name) &&
        JSON.stringify(component.render(before.spec)) !== JSON.stringify(component.render(after.spec)),
    );
  }

  async function apply(component: ComponentSpec, { spec }: LocalNode, signal: AbortSignal): Promise<void> {
    const { service } = component.render(spec);
    await services.apply(service, signal, "keep");
    await services.restart(service.name, signal);
  }

  /** Returns false when etcd runs without a quorum, because other members are down or have moved too. */
  async function hasQuorum({ spec }: LocalNode, signal: AbortSignal): Promise<boolean> {
    try {
      await awaitService(etcd, spec, services, withDeadline(signal, quorumMs));
      return true;
    } catch (error) {
      signal.throwIfAborted();
      const alone = spec.datastore.engine === "etcd" && Object.keys(spec.datastore.initialCluster.peers).length === 1;
      const { state } = await services.status(etcd.name, signal);
      if (state !== "running" || (alone && deps.peers().length === 0)) throw error;
      log.warn({ error: errorText(error) }, "Changing the address although etcd has no quorum");
      return false;
    }
  }

  return {
    "renew-certificates": {
      run: async (_step, context) => {
        const input = context.input;
        const files = addressRows(input.before).map((row) => certificateFile(input.before, row, "crt"));
        const old = await Promise.all(files.map(async (path) => [path, await readFile(path, "utf8")] as const));
        if (context.note === undefined) context.remember(Object.fromEntries(old));
        for (const file of await renew(input, context)) await writeFileAtomic(file);
      },
      undo: async (_step, context) => {
        const { before, after } = context.input;
        const old = (context.note ?? {}) as Readonly<Record<string, string>>;
        for (const [path, content] of Object.entries(old)) await writeFileAtomic({ path, content, mode: 0o600 });
        if (before.spec.role !== "worker") return;
        const link = await deps.link(before);
        await link
          ?.ask("moveMember", await moveRequest(after, before), withDeadline(context.signal, tellMs))
          .catch(ignored(context));
      },
    },

    "move-peer": {
      run: async (_step, context) => {
        const { before, after } = context.input;
        const informed = await tellPeers(before.spec, after.spec, deps, withDeadline(context.signal, tellMs)).catch(
          ignored(context),
        );
        if (!informed) context.progress({ done: 0, of: 1, note: "they are informed when etcd runs again" });
      },
      undo: async (_step, context) => {
        const { before, after } = context.input;
        await tellPeers(after.spec, before.spec, deps, withDeadline(context.signal, tellMs)).catch(ignored(context));
      },
    },

    "restart-services": {
      run: async (_step, context) => {
        const { signal } = context;
        const input = context.input;
        await deps.runtime.pause();
        const components = changed(input);
        let usable = true;
        for (const [index, component] of components.entries()) {
          context.progress({ done: index, of: components.length, note: component.name });
          await apply(component, input.after, signal);
          if (component.name === etcd.name) usable = await hasQuorum(input.after, signal);
        }
        const rest = components.filter(({ name }) => name !== etcd.name);
        // Without the datastore these services cannot become ready; they retry by themselves.
        if (usable) await Promise.all(rest.map((each) => awaitService(each, input.after.spec, services, signal)));
      },
      undo: async (_step, context) => {
        const input = context.input;
        for (const component of changed(input)) {
          await apply(component, input.before, context.signal).catch(ignored(context));
        }
        deps.runtime.resume();
      },
    },

    "move-listener": {
      run: (_step, { input }) => deps.runtime.open(listenAddressOf(input.after.spec)),
      undo: (_step, context) => deps.runtime.open(listenAddressOf(context.input.before.spec)).catch(ignored(context)),
    },

    "tell-cluster": {
      run: async (_step, context) => {
        // Without a quorum, report-own-address.ts reports the address later.
        await tellCluster(context.input.after, deps, withDeadline(context.signal, tellMs)).catch(ignored(context));
      },
      undo: async (_step, context) => {
        await tellCluster(context.input.before, deps, withDeadline(context.signal, tellMs)).catch(ignored(context));
      },
    },

    "commit-node": {
      run: async (_step, context) => {
        const { nodeId, clusterId, after } = context.input;
        context.commit(() => deps.identity.commit({ id: nodeId, clusterId, node: after }, deps.now()));
        deps.runtime.resume();
      },
    },
  };

  /** Unreachable nodes learn the address later, and an old address may be gone for good. */
  function ignored(context: StepContext) {
    return (error: unknown): undefined => {
      context.signal.throwIfAborted();
      log.warn({ error: errorText(error) }, "Cannot update the address on all nodes now");
      return undefined;
    };
  }
}

function withPeerAdvice(error: unknown): never {
  if (!(error instanceof AppError) || error.details.unreachable !== true) throw error;
  throw new AppError(error.kind, error.message, {
    details: error.details,
    remedy: `${peerAdvice}. Otherwise: ${error.remedy}`,
  });
}

async function moveRequest(from: LocalNode, to: LocalNode): Promise<MoveMemberRequest> {
  const { addresses, k8sdAddress, publicAddress } = to.spec;
  return {
    addresses: [...addresses],
    "k8sd-address": k8sdAddress,
    // Only after a change, because control planes of earlier releases refuse the field.
    ...(publicAddress !== from.spec.publicAddress && { "public-address": publicAddress ?? "" }),
    requests: await requestsOf(to),
  };
}
