import { setTimeout as sleep } from "node:timers/promises";
import type { EndpointName, RequestInputOf, ResponseOf } from "@k8sd/api-types";
import { routes } from "@k8sd/api-types/routes.ts";
import { formatDuration, second } from "@k8sd/lib/duration.ts";
import { isStarting, QueryError, ServerError, UnreachableError } from "./errors.ts";
import { openEnvelope, readText, send, type TransportRequest } from "./transport.ts";

export interface Client {
  /** Calls the daemon and returns the payload. Waits while the daemon is starting. @throws QueryError */
  call<N extends EndpointName>(name: N, options: CallOptions<N>): Promise<ResponseOf<N>>;
  readonly socketPath: string;
}

/** An endpoint needs `body` if it reads one, and `id` if its path has one. */
export type CallOptions<N extends EndpointName> = { readonly signal: AbortSignal } & BodyOption<N> & IdOption<N>;

type BodyOption<N extends EndpointName> =
  RequestInputOf<N> extends undefined ? { readonly body?: never } : { readonly body: RequestInputOf<N> };

type IdOption<N extends EndpointName> = (typeof routes)[N]["path"] extends `${string}{id}${string}`
  ? { readonly id: string }
  : { readonly id?: never };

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
    async call<N extends EndpointName>(name: N, options: CallOptions<N>): Promise<ResponseOf<N>> {
      const request = requestTo(name, options);
      try {
        return await whileStarting(options.signal, patienceMs, async () => {
          const answer = await send(socketPath, request);
          // The CLI trusts the daemon, so it does not validate the payload.
          return openEnvelope(await readText(answer, options.signal), answer.statusCode ?? 0) as ResponseOf<N>;
        });
      } catch (error) {
        throw queryError(request, error);
      }
    },
  };
}

export function requestTo<N extends EndpointName>(
  name: N,
  { id = "", body, signal }: CallOptions<N>,
): TransportRequest {
  const { method, path } = routes[name];
  return { method, path: path.replace("{id}", encodeURIComponent(id)), body, signal };
}

/** Wraps the daemon's error in the text that clients expect, whose path lacks the API's version. */
export function queryError({ method, path: sent }: TransportRequest, error: unknown): QueryError {
  const path = sent.replace(/^\/1\.0/, "");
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
      await pause(retryEveryMs, signal).catch((reason: unknown) => {
        // A daemon that is down explains more than the deadline.
        throw error instanceof UnreachableError ? error : reason;
      });
    }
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
