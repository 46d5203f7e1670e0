import { setImmediate as nextTurn } from "node:timers/promises";
import { errorCode } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import type { Change } from "../mvcc/views.ts";
import { EtcdError, etcdErrors } from "../protocol/errors.ts";
import type { Store } from "./store.ts";
import type { Wal } from "./wal.ts";

export interface CommitQueueDeps {
  readonly store: Pick<Store, "runBatch" | "pinReaders" | "releaseReaders" | "markBroken">;
  readonly wal: Pick<Wal, "sync" | "syncBlocking" | "isFast" | "needsCheckpoint" | "checkpoint">;
  readonly log: Logger;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Called with the changes of a commit before its callers are answered. */
  readonly published: (changes: readonly Change[]) => void;
  /** Called when memory and disk may differ: the process must restart. */
  readonly broken: (error: unknown) => void;
}

/**
 * Group commit: jobs that arrive while a batch is synced share the next transaction and its sync. Callers are answered after
 * the sync; until then readers see the previous state.
 *
 * The sync runs on a worker thread, so that reads continue while the disk stalls. Only a bulk load, in which one client writes
 * without a pause and nobody reads, is synced on the event loop: on a fast disk, the round trip to the thread takes as long as the sync.
 */
export interface CommitQueue {
  submit<T>(run: () => T): Promise<T>;
  /** Reports a read, which ends a bulk load. */
  noteRead(): void;
  /** Runs between two commits; later commits wait for it. */
  runExclusive(run: () => Promise<void>): Promise<void>;
  /** Rejects new work and waits for queued work. */
  close(): Promise<void>;
}

interface Job {
  readonly run: () => unknown;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
}

interface ExclusiveJob {
  readonly run: () => Promise<void>;
  readonly reject: (error: unknown) => void;
}

/** The results of a batch; they are released when it is durable. */
interface Outcome {
  readonly answers: (() => void)[];
  readonly changes: Change[];
}

/** Bounds how long a batch blocks the event loop: about 5 ms. */
const maxBatch = 128;
/** A bulk load begins after more single writes in a row than a command or a controller makes. */
const bulkLoad = { writes: 16, longestPauseMs: 5, withoutReadsMs: 1_000 };

export function createCommitQueue({ store, wal, log, now, published, broken }: CommitQueueDeps): CommitQueue {
  let queue: Job[] = [];
  const exclusive: ExclusiveJob[] = [];
  let busy = false;
  let closed = false;
  let writesInARow = 0;
  let answeredAt = Number.NEGATIVE_INFINITY;
  let readAt = Number.NEGATIVE_INFINITY;
  let idle: (() => void) | undefined;

  const schedule = () => {
    if (busy) return;
    busy = true;
    setImmediate(() => void flush());
  };

  const isUninterrupted = (at: number): boolean =>
    at - answeredAt <= bulkLoad.longestPauseMs && at - readAt >= bulkLoad.withoutReadsMs;

  async function flush(): Promise<void> {
    const jobs = queue.length > maxBatch ? queue.splice(0, maxBatch) : queue;
    if (jobs === queue) queue = [];
    const outcome: Outcome = { answers: [], changes: [] };
    writesInARow = jobs.length === 1 && isUninterrupted(now()) ? writesInARow + 1 : 0;
    try {
      if (writesInARow >= bulkLoad.writes && wal.isFast()) commitBlocking(jobs, outcome);
      else await commit(jobs, outcome);
      for (const answer of outcome.answers) answer();
      answeredAt = now();
      if (wal.needsCheckpoint()) {
        // Sends the answers before the checkpoint blocks the event loop.
        await nextTurn();
        await wal.checkpoint();
      }
      for (const job of exclusive.splice(0)) await job.run();
    } catch (error) {
      log.error({ err: error }, "Write to disk failed");
      for (const job of jobs) job.reject(etcdErrors.stopped());
      breakDown(error);
    }
    busy = false;
    if (queue.length > 0 || exclusive.length > 0) schedule();
    else idle?.();
  }

  async function commit(jobs: readonly Job[], outcome: Outcome): Promise<void> {
    store.pinReaders();
    runJobs(jobs, outcome);
    await wal.sync();
    store.releaseReaders();
    // In the same turn, so that a watch gets all events before it gets the new revision.
    published(outcome.changes);
  }

  /** Readers need no pinned state, because none can run between the commit and the sync. */
  function commitBlocking(jobs: readonly Job[], outcome: Outcome): void {
    runJobs(jobs, outcome);
    try {
      wal.syncBlocking();
    } catch (error) {
      store.markBroken();
      throw error;
    }
    published(outcome.changes);
  }

  function runJobs(jobs: readonly Job[], outcome: Outcome): void {
    try {
      runBatch(jobs, outcome);
    } catch {
      // An unexpected error undid the batch. Each job runs alone, so that only the faulty one fails.
      for (const job of jobs) {
        if (closed) job.reject(etcdErrors.stopped());
        else runAlone(job, outcome);
      }
    }
  }

  /** Adds to the outcome only if the transaction committed. */
  function runBatch(jobs: readonly Job[], outcome: Outcome): void {
    const answers: (() => void)[] = [];
    const changes = store.runBatch(() => {
      for (const job of jobs) answers.push(attempt(job));
    });
    // Not `push(...changes)`: deleting a range can make more changes than a call takes arguments.
    for (const answer of answers) outcome.answers.push(answer);
    for (const change of changes) outcome.changes.push(change);
  }

  function runAlone(job: Job, outcome: Outcome): void {
    try {
      runBatch([job], outcome);
    } catch (error) {
      job.reject(isDiskFull(error) ? etcdErrors.noSpace() : error);
      if (isDiskFull(error)) return;
      log.error({ err: error }, "Write failed");
      if (isStorageFailure(error)) breakDown(error);
    }
  }

  function breakDown(error: unknown): void {
    closed = true;
    for (const job of [...queue.splice(0), ...exclusive.splice(0)]) job.reject(etcdErrors.stopped());
    broken(error);
  }

  return {
    submit<T>(run: () => T): Promise<T> {
      if (closed) return Promise.reject(etcdErrors.stopped());
      return new Promise<T>((resolve, reject) => {
        queue.push({ run, resolve, reject });
        schedule();
      });
    },
    noteRead() {
      readAt = now();
    },
    runExclusive(run) {
      if (closed) return Promise.reject(etcdErrors.stopped());
      return new Promise((resolve, reject) => {
        exclusive.push({ run: () => run().then(resolve, reject), reject });
        schedule();
      });
    },
    close() {
      closed = true;
      if (!busy) return Promise.resolve();
      return new Promise((resolve) => {
        idle = resolve;
      });
    },
  };
}

/** An EtcdError rejects only this job: it was thrown before the job wrote anything. */
function attempt(job: Job): () => void {
  try {
    const value = job.run() as never;
    return () => job.resolve(value);
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return () => job.reject(error);
  }
}

const isDiskFull = (error: unknown): boolean => errorCode(error) === "SQLITE_FULL";
const isStorageFailure = (error: unknown): boolean =>
  /^SQLITE_(IOERR|CORRUPT|NOTADB|CANTOPEN|READONLY)/.test(String(errorCode(error)));
