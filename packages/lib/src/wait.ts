import { setTimeout as sleepFor } from "node:timers/promises";
import { AppError, errorText } from "./app-error.ts";

/** Sleeps, or rejects with the signal's reason when it aborts. */
export async function sleep(milliseconds: number, signal: AbortSignal): Promise<void> {
  try {
    await sleepFor(milliseconds, undefined, { signal });
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  }
}

/** Returns a signal that aborts with the given one or after the deadline. */
export function withDeadline(signal: AbortSignal, milliseconds: number): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(milliseconds)]);
}

export interface PollOptions {
  /** Completes the message "cannot …", for example "see kube-apiserver ready". */
  readonly what: string;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly intervalMs?: number;
  /** The remedy of the timeout error. */
  readonly remedy?: string;
}

/**
 * Calls `probe` immediately and then at intervals until it returns a value. If `probe` throws, polling continues, and the error
 * becomes the cause of a timeout. An AppError that is not retryable ends the polling.
 */
export async function poll<T>(
  probe: (signal: AbortSignal) => Promise<T | undefined>,
  options: PollOptions,
): Promise<T> {
  const deadline = withDeadline(options.signal, options.deadlineMs);
  let last: unknown;
  for (;;) {
    try {
      const value = await probe(deadline);
      if (value !== undefined) return value;
    } catch (error) {
      if (error instanceof AppError && !error.retryable && !deadline.aborted) throw error;
      if (!deadline.aborted) last = error;
    }
    // If the caller's signal timed out, the timeout error below is more helpful than the signal's reason.
    if (!isTimeout(options.signal)) options.signal.throwIfAborted();
    if (deadline.aborted) {
      const reason = last === undefined ? "" : `: ${errorText(last)}`;
      const time = options.signal.aborted ? "in time" : `within ${options.deadlineMs / 1000} s`;
      throw new AppError("timeout", `cannot ${options.what} ${time}${reason}`, {
        cause: last,
        ...(options.remedy === undefined ? {} : { remedy: options.remedy }),
      });
    }
    await sleep(options.intervalMs ?? 100, deadline).catch(() => {
      // The loop checks the deadline after one more probe, whose error may explain the timeout.
    });
  }
}

/** Resolves when the signal aborts, or immediately if it already has. */
export function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

/** True when a deadline has aborted the signal. */
export function isTimeout({ aborted, reason }: AbortSignal): boolean {
  return aborted && reason instanceof DOMException && reason.name === "TimeoutError";
}

/** Settles like the promise, or rejects when the signal aborts. The work of the promise continues. */
export async function orAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  signal.throwIfAborted();
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const onAbort = (): void => reject(signal.reason);
  signal.addEventListener("abort", onAbort, { once: true });
  try {
    return await Promise.race([promise, aborted]);
  } finally {
    signal.removeEventListener("abort", onAbort);
  }
}
