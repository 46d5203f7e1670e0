import { readFile } from "node:fs/promises";
import type { RequestListener } from "node:http";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { listenTls, type TlsListener } from "../core/http/listeners.ts";
import { type Connections, createConnections } from "../core/node/connections.ts";
import type { MemberRuntime } from "../core/node/context.ts";
import { type Controller, runController } from "../core/operations/controller.ts";
import { type ControllerDeps, createMemberControllers } from "./member-controllers.ts";

export interface MemberOptions {
  readonly drainTimeoutMs: number;
}

export interface MemberDeps extends ControllerDeps {
  readonly handler: RequestListener;
}

const listenerPeriodMs = 60_000;

export interface RunningMember extends MemberRuntime, AsyncDisposable {
  connections(): Connections;
  /** Uses the node's new certificates. */
  renewConnections(): void;
}

/**
 *   closed ──open──► listening ──resume──► running ──dispose──► closed
 *      ▲                 │ close  ▲            │
 *      └─────────────────┘        └───pause────┘
 */
export function createMemberRuntime(options: MemberOptions, deps: MemberDeps): RunningMember {
  const { host, log, mesh } = deps;
  let listener: TlsListener | undefined;
  let running:
    | { readonly stop: AbortController; readonly ended: Promise<unknown>; readonly connections: Connections }
    | undefined;
  /** True after a pause until the next resume or the end. */
  let paused = false;

  async function close(): Promise<void> {
    const open = listener;
    listener = undefined;
    await open?.close(options.drainTimeoutMs);
  }

  async function pause(): Promise<void> {
    const pausing = running;
    pausing?.stop.abort();
    await pausing?.ended;
    await pausing?.connections[Symbol.asyncDispose]();
    if (running === pausing) running = undefined;
    if (pausing !== undefined) paused = true;
  }

  async function open(address: string): Promise<void> {
    if (listener !== undefined) return;
    const target = splitHostPort(address);
    if (target === undefined) throw new AppError("internal", `cannot listen on ${address}: it is not ip:port`);
    const { clusterCert, clusterKey, serverCert, serverKey } = host.paths;
    // Tokens pin the cluster's certificate, which only control planes have. Workers use a certificate of their own.
    const hasCluster = await exists(clusterKey);
    const [cert, key] = await Promise.all(
      (hasCluster ? [clusterCert, clusterKey] : [serverCert, serverKey]).map((path) => readFile(path, "utf8")),
    );
    listener = await listenTls({ ...target, cert: cert ?? "", key: key ?? "" }, deps.handler);
    log.info({ address }, "Listening");
  }

  /**
   * Opens the listener with retries, so that a port in use at the start does not keep the daemon from answering on its
   * socket.
   */
  const keepOpen = (address: string): Controller => ({
    name: "listener",
    reconcile: async () => {
      await open(address);
      return listenerPeriodMs;
    },
  });

  return {
    open,
    close,
    pause,
    resume: () => {
      const input = deps.identity.read()?.node;
      if (running !== undefined || input === undefined || deps.original() !== undefined) return;
      const stop = new AbortController();
      const connections = createConnections(input.spec, deps.peers);
      const controllers = [keepOpen(input.spec.k8sdAddress), ...createMemberControllers(input, connections, deps)];
      const { promise: ended, resolve } = Promise.withResolvers<unknown>();
      // Controllers use the connections as soon as they run.
      running = { stop, ended, connections };
      const runs = controllers.map((each) => runController(each, log.child({ module: "reconcile" }), stop.signal));
      resolve(Promise.all([mesh.run(input, stop.signal), ...runs]));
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
