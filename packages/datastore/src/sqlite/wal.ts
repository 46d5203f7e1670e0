import { closeSync, fdatasync, fdatasyncSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { performance } from "node:perf_hooks";
import { promisify } from "node:util";
import Database from "better-sqlite3";
import type { Logger } from "pino";
import { sync } from "./store-files.ts";

/**
 * Makes SQLite's write-ahead log durable. SQLite itself does not sync the log at a commit (synchronous = NORMAL). The commit
 * queue calls `sync`, mostly off the event loop, and answers only afterwards. Together this is as safe as synchronous = FULL.
 */
export interface Wal {
  /** Makes all commits so far survive a power failure. */
  sync(): Promise<void>;
  /** Does the same while it blocks the event loop. */
  syncBlocking(): void;
  /** True if the last sync took no longer than a full batch blocks the event loop. */
  isFast(): boolean;
  /** Called after each commit. True if `checkpoint` has something to do. */
  needsCheckpoint(): boolean;
  /**
   * Checkpoints in two steps. The first call starts copying the log into the database and returns, so commits continue. The
   * second call copies the commits made since then, while new ones wait, and lets SQLite start the log from its beginning.
   */
  checkpoint(): Promise<void>;
  /** Checkpoints in one step and gives unused space at the end of the database back. Reads may run, commits may not. */
  truncate(): Promise<void>;
  /** Waits for a running checkpoint. Call it before the database is closed. */
  finish(): Promise<void>;
  /** Call it after the database is closed: closing a file releases all locks that the process holds on it. */
  close(): void;
}

/** Log pages between two checkpoints. Each checkpoint takes some milliseconds, and commits made meanwhile fit the reserved log. */
const checkpointPages = 1_500;
/** Measuring the log costs as much as a small read. */
const commitsBetweenMeasurements = 8;
const fastSyncMs = 5;

const syncFile = promisify(fdatasync);

export function openWal(db: Database.Database, logger: Logger): Wal {
  const log = openSync(`${db.name}-wal`, "r+");
  const file = openSync(db.name, "r+");
  // Makes the names of new files durable.
  sync(dirname(db.name));
  const measure = db.prepare("PRAGMA wal_checkpoint(NOOP)").raw();
  const guard = new Database(db.name, { readonly: true });
  const beginGuard = guard.prepare("BEGIN");
  const readAnything = guard.prepare("SELECT 1 FROM meta LIMIT 1");
  const endGuard = guard.prepare("COMMIT");
  let commits = 0;
  let lastSyncMs = 0;
  let background: { done: boolean; readonly end: Promise<void> } | undefined;

  /**
   * SQLite's own order with the syncs off the event loop: the log is durable, its pages are copied, the database is synced, and
   * only then may SQLite overwrite the log. The guard's read transaction prevents that until the sync. If the sync fails, the
   * transaction stays open, so that closing the database leaves the log intact.
   */
  async function copyLog(): Promise<void> {
    beginGuard.run();
    readAnything.get();
    db.pragma("synchronous = OFF");
    try {
      db.pragma("wal_checkpoint(PASSIVE)");
    } catch (error) {
      // The disk is full. No data is lost: the log grows until there is space.
      logger.warn({ err: error }, "Checkpoint failed");
    } finally {
      db.pragma("synchronous = NORMAL");
    }
    await syncFile(file);
    endGuard.run();
  }

  async function copyRest(): Promise<void> {
    await background?.end;
    background = undefined;
    await copyLog();
  }

  function copyInBackground(): void {
    const copy = { done: false, end: copyLog() };
    const finished = () => {
      copy.done = true;
    };
    // `copyRest` awaits the same promise and reports a failure.
    copy.end.then(finished, finished);
    background = copy;
  }

  return {
    async sync() {
      const start = performance.now();
      await syncFile(log);
      lastSyncMs = performance.now() - start;
    },
    syncBlocking() {
      const start = performance.now();
      fdatasyncSync(log);
      lastSyncMs = performance.now() - start;
    },
    isFast: () => lastSyncMs <= fastSyncMs,
    needsCheckpoint() {
      if (background) return background.done;
      if (++commits % commitsBetweenMeasurements !== 0) return false;
      const [, pages] = measure.get() as [number, number, number];
      return pages >= checkpointPages;
    },
    async checkpoint() {
      if (background) await copyRest();
      else copyInBackground();
    },
    truncate: copyRest,
    async finish() {
      await background?.end.catch(() => undefined);
      if (!guard.inTransaction) guard.close();
    },
    close() {
      closeSync(log);
      closeSync(file);
    },
  };
}
