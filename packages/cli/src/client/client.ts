import { setTimeout as sleep } from "node:timers/promises";
import { formatDuration, second } from "@k8sd/lib/duration.ts";
import { isStarting, QueryError, ServerError, UnreachableError } from "./errors.ts";
import { openEnvelope, readText, send } from "./transport.ts";

export interface Client {
  /** Calls the daemon and returns the payload. Waits while the daemon is starting. @throws QueryError */
  query<T>(method: "GET" | "POST" | "PUT" | "DELETE", path: string, options: QueryOptions): Promise<T>;
  readonly socketPath: string;
}

export interface QueryOptions {
  readonly body?: unknown;
  readonly signal: AbortSignal;
}

/** Nanoseconds; for calls of commands without `--timeout`. */
export const defaultDeadline = 30e9;

/** Longer than a restart of the daemon, which takes one or two seconds. */
const unreachableForMs = 3_000;
const startingForMs = 30_000;
const retryEveryMs = 100;

/** @param patienceMs how long to wait for a daemon that is unreachable, or needs longer than usual to start */
export function createClient(socketPath: string, patienceMs = unreachableForMs): Client {
  return {
    socketPath,
    async query<T>(method: "GET" | "POST" | "PUT" | "DELETE", path: string, options: QueryOptions): Promise<T> {
      try {
        return await whileStarting(options.signal, patienceMs, async () => {
          const answer = await send(socketPath, { method, path: `/1.0${path}`, ...options });
          // The CLI trusts the daemon, so it does not validate the payload.
          return openEnvelope(await readText(answer, options.signal), answer.statusCode ?? 0) as T;
        });
      } catch (error) {
        throw queryError(method, path, error);
      }
    },
  };
}

/** Wraps the daemon's error in the text that clients expect. */
export function queryError(method: string, path: string, error: unknown): QueryError {
  const reason = error instanceof Error ? error.message : String(error);
  return new QueryError(`failed after potential retry: failed to ${method} ${path}: ${reason}`, {
    cause: error,
    ...(error instanceof ServerError ? { code: error.code } : {}),
  });
}

/** Repeats the call while the daemon is unreachable or starting. */
async function whileStarting<T>(signal: AbortSignal, patienceMs: number, ask: () => Promise<T>): Promise<T> {
  const begun = Date.now();
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      const patience =
        error instanceof UnreachableError ? patienceMs : isStarting(error) ? Math.max(startingForMs, patienceMs) : 0;
      if (Date.now() - begun >= patience) throw error;
    }
    await pause(retryEveryMs, signal);
  }
}

/** Sleeps. @throws the signal's reason when it aborts */
export async function pause(milliseconds: number, signal: AbortSignal): Promise<void> {
  await sleep(milliseconds, undefined, { signal }).catch(() => signal.throwIfAborted());
}

/** Later than the daemon's own deadline, so that the daemon reports the timeout. */
export function operationDeadline(nanoseconds: number): AbortSignal {
  const advice = "'k8s operations' shows whether it is undone or goes on. On a slow machine, use a longer --timeout";
  return deadline(nanoseconds + 30 * second, `k8sd did not finish within ${formatDuration(nanoseconds)}. ${advice}`);
}

/** Aborts after `nanoseconds`, with an error that names this time. */
export function deadline(
  nanoseconds: number,
  message = `k8sd did not finish within ${formatDuration(nanoseconds)}`,
): AbortSignal {
  const controller = new AbortController();
  const reason = new Error(message);
  // Node.js limits timers to 2^31 - 1 milliseconds, which is 24 days.
  const milliseconds = Math.min(nanoseconds / 1e6, 2 ** 31 - 1);
  setTimeout(() => controller.abort(reason), milliseconds).unref();
  return controller.signal;
}
