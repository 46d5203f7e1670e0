import { connect, type Socket } from "node:net";
import type { Endpoint } from "./endpoints-file.ts";

/** After this time without data the kernel sends keep-alive probes, which detect a machine without power. */
export const keepAliveMs = 15_000;

/** Connects to an endpoint. Rejects after the timeout or when the signal aborts. */
export function dial(endpoint: Endpoint, timeoutMs: number, signal: AbortSignal): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<Socket>();
  const { host, port } = endpoint;
  const socket = connect({
    host,
    port,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: keepAliveMs,
    allowHalfOpen: true,
  });
  const giveUp = (reason: Error) => {
    socket.destroy();
    reject(reason);
  };
  const timer = setTimeout(() => giveUp(timeoutError(timeoutMs)), timeoutMs);
  const abort = () => giveUp(new Error("another API server was faster"));
  const settled = () => {
    clearTimeout(timer);
    signal.removeEventListener("abort", abort);
    socket.off("error", giveUp);
  };
  promise.then(settled, settled);
  socket.once("error", giveUp);
  socket.once("connect", () => resolve(socket));
  signal.addEventListener("abort", abort, { once: true });
  if (signal.aborted) abort();
  return promise;
}

function timeoutError(timeoutMs: number): Error {
  return Object.assign(new Error(`no answer within ${timeoutMs / 1000} s`), { code: "ETIMEDOUT" });
}

export interface Race<T> {
  /** In the order of preference. */
  readonly candidates: readonly T[];
  dial(candidate: T, signal: AbortSignal): Promise<Socket>;
  /** The next candidate is tried in parallel after this time without an answer. */
  readonly staggerMs: number;
}

/** Returns the first candidate that connects. A failed attempt starts the next one immediately, a slow one after `staggerMs`. */
export async function dialFirst<T>(race: Race<T>): Promise<{ winner: T; socket: Socket } | undefined> {
  type Attempt = Promise<{ winner: T; socket: Socket } | "failed">;
  const { candidates } = race;
  const over = new AbortController();
  const running = new Set<Attempt>();
  const start = (winner: T): void => {
    const attempt: Attempt = race.dial(winner, over.signal).then(
      (socket) => ({ winner, socket }),
      () => {
        running.delete(attempt);
        return "failed";
      },
    );
    running.add(attempt);
  };
  for (let next = 0; ; ) {
    const candidate = candidates[next];
    if (candidate !== undefined) {
      start(candidate);
      next += 1;
    }
    if (running.size === 0) return undefined;
    const more = next < candidates.length;
    const first = await firstOf(running, more ? race.staggerMs : undefined);
    if (first === "failed" || first === "silent") continue;
    over.abort();
    // Another attempt may have connected before the abort reached it.
    for (const attempt of running) {
      void attempt.then((other) => {
        if (other !== "failed" && other.socket !== first.socket) other.socket.destroy();
      });
    }
    return first;
  }
}

async function firstOf<R>(attempts: Iterable<Promise<R>>, staggerMs: number | undefined): Promise<R | "silent"> {
  if (staggerMs === undefined) return Promise.race(attempts);
  const { promise, resolve } = Promise.withResolvers<"silent">();
  const timer = setTimeout(() => resolve("silent"), staggerMs);
  try {
    return await Promise.race([...attempts, promise]);
  } finally {
    clearTimeout(timer);
  }
}
