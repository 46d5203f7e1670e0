import type { RequestListener } from "node:http";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import type { Core } from "../core/core.ts";
import type { Members } from "../core/http/limit-connections.ts";
import type { TlsListener } from "../core/http/listeners.ts";
import { listenTls } from "../core/http/listeners.ts";
import { type ComponentClients, createComponentClients } from "../core/kube/component-clients.ts";
import { listenAddressOf } from "../core/ledger/member-addresses.ts";
import { watchKeys } from "../core/ledger/watch-keys.ts";
import { afterApiServer } from "../core/node/after-api-server.ts";
import type { Connections } from "../core/node/connections.ts";
import { createConnections } from "../core/node/connections.ts";
import type { MemberRuntime } from "../core/node/context.ts";
import { refuseLostData } from "../core/node/lost-data.ts";
import type { LocalNode } from "../core/node/record.ts";
import type { Controller } from "../core/operations/controller.ts";
import { runController } from "../core/operations/controller.ts";
import type { Member } from "../core/subsystem.ts";
import { readListenerCertificates } from "./read-listener-certificates.ts";
import type { NamedSubsystem } from "./subsystems.ts";

export interface MemberParts {
  readonly subsystems: readonly NamedSubsystem[];
  /** Serves the API to other nodes. */
  readonly handler: RequestListener;
  readonly drainTimeoutMs: number;
}

export interface RunningMember extends MemberRuntime, AsyncDisposable {
  connections(): Connections;
}

const listenerPeriodMs = 60_000;

/**
 *   closed ──open──► listening ──resume──► running ──dispose──► closed
 *      ▲                 │ close  ▲            │
 *      └─────────────────┘        └───pause────┘
 */
export function createMemberRuntime(core: Core, parts: MemberParts): RunningMember {
  const { open, reload, close } = createListener(core, parts);
  let running:
    | { readonly stop: AbortController; readonly ended: Promise<unknown>; readonly connections: Connections }
    | undefined;
  /** True after a pause until the next resume or the end. */
  let paused = false;

  async function pause(): Promise<void> {
    const pausing = running;
    pausing?.stop.abort();
    await pausing?.ended;
    await pausing?.connections[Symbol.asyncDispose]();
    if (running === pausing) running = undefined;
    if (pausing !== undefined) paused = true;
  }

  /** Retries, so that a port in use at the start does not keep the daemon from responding on its socket. */
  const keepListening = (address: string): Controller => ({
    name: "keep-listening",
    reconcile: async () => {
      await open(address);
      return listenerPeriodMs;
    },
  });

  return {
    open,
    reload,
    close,
    pause,
    resume: () => {
      const node = core.active()?.node;
      if (running !== undefined || node === undefined) return;
      const stop = new AbortController();
      const connections = createConnections(node.spec, core.peers, () => refuseLostData(core.notices));
      const clients = createComponentClients(core.paths);
      const keys = watchKeys(connections.datastore);
      const member = describeMember(node, connections, clients, keys.onKeys);
      const controllers = parts.subsystems.flatMap(({ memberControllers, log }) =>
        (memberControllers?.(member) ?? []).flatMap((controller) => (controller ? [{ controller, log }] : [])),
      );
      const { promise: ended, resolve } = Promise.withResolvers<unknown>();
      // Controllers use the connections as soon as they run.
      running = { stop, ended, connections };
      const own = [keepListening(listenAddressOf(node.spec)), ...(member.isControlPlane ? [keys] : [])];
      const ownRuns = own.map((controller) => runController(controller, core.log, stop.signal));
      const runs = controllers.map(({ controller, log }) => runController(controller, log, stop.signal));
      resolve(Promise.all([core.mesh.run(node, stop.signal), ...ownRuns, ...runs]).finally(clients[Symbol.dispose]));
    },
    connections: () => {
      if (running !== undefined) return running.connections;
      const why = paused ? "an operation is using the datastore exclusively" : "the node is still starting";
      throw new AppError("unavailable", `cannot reach the cluster: ${why}`, { remedy: "Try again in a moment." });
    },
    renewConnections: () => running?.connections.renew(),
    [Symbol.asyncDispose]: async () => {
      await pause();
      await close();
    },
  };
}

function describeMember(
  node: LocalNode,
  { datastore, kube }: Connections,
  clients: ComponentClients,
  onKeys: Member["onKeys"],
): Member {
  const { role } = node.spec;
  const isControlPlane = role === "control-plane";
  const hasApiServer = isControlPlane && node.kubernetes;
  return {
    node,
    role,
    isControlPlane,
    hasApiServer,
    datastore,
    kube,
    kubeAs: (component) => () => clients.connect(component),
    onKeys,
    afterApiServer: hasApiServer
      ? afterApiServer(async (signal) => (await kube()).raw("/readyz", { signal }))
      : (controller) => controller,
  };
}

/** The TLS listener for other nodes. */
function createListener(
  core: Core,
  { handler, drainTimeoutMs }: MemberParts,
): Pick<MemberRuntime, "open" | "reload" | "close"> {
  let listener: TlsListener | undefined;
  let boundTo = "";
  const members: Members = {
    hasAddress: (address) => isLoopback(address) || core.members().some(({ addresses }) => addresses.includes(address)),
    hasKey: (key) => core.roster.keys().has(key) || core.roster.workerKeys().has(key),
  };

  async function close(): Promise<void> {
    const open = listener;
    listener = undefined;
    await open?.close(drainTimeoutMs);
  }

  return {
    async open(address) {
      if (listener !== undefined && boundTo === address) return;
      await close();
      const target = splitHostPort(address);
      if (target === undefined) throw new AppError("internal", `cannot listen on ${address}: it is not ip:port`);
      listener = await listenTls({ ...target, ...(await readListenerCertificates(core)), members }, handler);
      boundTo = address;
      core.log.info({ address }, "Listening");
    },
    async reload() {
      const certificates = await readListenerCertificates(core);
      listener?.reload(certificates);
    },
    close,
  };
}
