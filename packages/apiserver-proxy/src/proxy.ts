import { type AddressInfo, createServer, type Socket } from "node:net";
import { AppError, errorCode } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import { type Backend, type BackendTimes, createBackends } from "./backends.ts";
import { dial, dialFirst, keepAliveMs } from "./dial.ts";
import type { Endpoint } from "./endpoints-file.ts";
import { relay } from "./relay.ts";

export interface ProxySettings extends BackendTimes {
  readonly listen: { readonly host?: string; readonly port: number };
  readonly maxConnections: number;
  readonly dialTimeoutMs: number;
  readonly staggerMs: number;
}

/** A node's programs need some dozens of connections. Each uses up to 256 KiB of buffers. */
const maxConnections = 2_048;

export const defaultSettings: Omit<ProxySettings, "listen"> = {
  maxConnections,
  // Long enough for one or two lost packets.
  dialTimeoutMs: 3_000,
  staggerMs: 150,
  checkMs: 10_000,
  firstRetryMs: 500,
  maxRetryMs: 15_000,
  graceMs: 60_000,
};

export interface ProxyStats {
  readonly accepted: number;
  /** Closed because no API server was reachable. */
  readonly refused: number;
  /** Closed because of the connection limit. */
  readonly dropped: number;
  readonly open: number;
  readonly backends: readonly { readonly endpoint: string; readonly live: boolean; readonly connections: number }[];
}

export interface ApiserverProxy {
  readonly port: number;
  set(endpoints: readonly Endpoint[]): void;
  stats(): ProxyStats;
  /** Closes all connections. */
  stop(): Promise<void>;
}

/** Listens before any endpoint is known, so that a port conflict is reported immediately. */
export async function startProxy(settings: ProxySettings, log: Logger): Promise<ApiserverProxy> {
  const counts = { accepted: 0, refused: 0, dropped: 0 };
  const waiting = new Set<Socket>();
  const closing = new AbortController();
  const backends = createBackends(settings, {
    log,
    probe: async (endpoint) => {
      const socket = await dial(endpoint, settings.dialTimeoutMs, closing.signal);
      socket.destroy();
    },
  });

  async function connectTo(backend: Backend, signal: AbortSignal): Promise<Socket> {
    try {
      const socket = await dial(backend.endpoint, settings.dialTimeoutMs, signal);
      backends.succeeded(backend);
      return socket;
    } catch (error) {
      if (signal.aborted) backends.suspect(backend);
      else backends.failed(backend, error);
      throw error;
    }
  }

  async function serve(client: Socket): Promise<void> {
    counts.accepted += 1;
    waiting.add(client);
    // The client may disconnect while it waits. `destroyed` is checked below.
    client.on("error", () => {});
    const candidates = backends.candidates();
    const found = await dialFirst({ candidates, dial: connectTo, staggerMs: settings.staggerMs });
    waiting.delete(client);
    if (found === undefined || client.destroyed || closing.signal.aborted) {
      if (found === undefined) counts.refused += 1;
      found?.socket.destroy();
      client.resetAndDestroy();
      return;
    }
    const { relays } = found.winner;
    const pair = relay(client, found.socket, () => relays.delete(pair));
    relays.add(pair);
  }

  const server = createServer(
    { allowHalfOpen: true, pauseOnConnect: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs },
    (client) => void serve(client),
  );
  server.maxConnections = settings.maxConnections;
  server.on("drop", () => {
    counts.dropped += 1;
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) => reject(listenError(settings.listen, error)));
    server.listen(settings.listen, resolve);
  });
  // For example, if there are no free file descriptors. The server continues.
  server.on("error", (error) => log.error({ err: error }, "Accepting a connection failed"));

  return {
    port: (server.address() as AddressInfo).port,
    set: backends.set,
    stats: () => ({
      ...counts,
      open: backends.all().reduce((sum, { relays }) => sum + relays.size, 0),
      backends: backends.all().map(({ endpoint, failures, relays }) => ({
        endpoint: endpoint.text,
        live: failures === 0,
        connections: relays.size,
      })),
    }),
    async stop() {
      closing.abort();
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const client of waiting) client.destroy();
      backends.stop();
      await closed;
    },
  };
}

function listenError({ host, port }: ProxySettings["listen"], error: Error): AppError {
  const address = `${host ?? ""}:${port}`;
  if (errorCode(error) !== "EADDRINUSE")
    return new AppError("internal", `cannot listen on ${address}`, { cause: error });
  return new AppError("conflict", `cannot listen on ${address}: the port is taken by another program`, {
    field: "--listen",
    remedy: `Find the program with 'ss -ltnp sport = :${port}' and stop it, or use another secure-port for the cluster.`,
    cause: error,
  });
}
