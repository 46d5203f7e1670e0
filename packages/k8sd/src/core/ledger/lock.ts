import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { poll } from "@k8sd/lib/wait.ts";

export interface LockOptions {
  /** The lock's key below `k8sd/locks/`. */
  readonly name: string;
  readonly signal: AbortSignal;
  /** How long to wait for the lock; 0: fail at once when it is held. */
  readonly waitMs: number;
}

/** Another node holds the lock. Callers that retry can ignore this error. */
export function isTaken(error: unknown): boolean {
  return isKind(error, "conflict") && error.retryable;
}

/** The lock of a crashed holder expires after this time. */
const ttlSeconds = 10;
const intervalMs = 200;

/**
 * Runs work that only one node of the cluster may do at a time. Its signal is aborted when the lock is lost. Throws an error of
 * kind "conflict" when another node holds the lock.
 */
export async function withClusterLock<T>(
  datastore: Pick<Datastore, "txn" | "lease">,
  { name, signal, waitMs }: LockOptions,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const key = `k8sd/locks/${name}`;
  const isFree = { key, target: "create", is: "=", to: 0 } as const;
  // A lease costs two writes, and controllers ask for a taken lock every few seconds.
  if (waitMs === 0 && !(await datastore.txn({ compare: [isFree] }, { signal })).succeeded) throw taken(name);
  await using stack = new AsyncDisposableStack();
  const lease = await datastore.lease(ttlSeconds, signal);
  stack.defer(async () => {
    try {
      await lease[Symbol.asyncDispose]();
    } catch {
      // The work may have cost the datastore its quorum. The lock expires then.
    }
  });
  const tryOnce = async (abort: AbortSignal): Promise<true | undefined> => {
    const { succeeded } = await datastore.txn(
      {
        compare: [isFree],
        success: [{ op: "put", key, value: new Date().toISOString(), lease: lease.id }],
      },
      { signal: abort },
    );
    return succeeded || undefined;
  };
  const held =
    waitMs === 0
      ? await tryOnce(signal)
      : await poll(tryOnce, { what: `get the lock ${name}`, deadlineMs: waitMs, signal, intervalMs });
  if (held === undefined) throw taken(name);
  return await work(AbortSignal.any([signal, lease.lost]));
}

function taken(name: string): AppError {
  return new AppError("conflict", `cannot get the lock ${name}: another node holds it`, { retryable: true });
}
