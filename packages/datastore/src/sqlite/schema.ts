import { existsSync, rmSync } from "node:fs";
import { AppError, errorCode } from "@k8sd/lib/app-error.ts";
import Database from "better-sqlite3";
import type { Logger } from "pino";
import { newStoreState } from "../mvcc/store-state.ts";
import { forgetLogSize, recordLogSize, vacuumMarkOf } from "./store-files.ts";

/** Numbered by position, forward only. */
const migrations: readonly string[] = [
  `
  CREATE TABLE meta (name TEXT PRIMARY KEY, value INTEGER NOT NULL) STRICT, WITHOUT ROWID;

  -- Every change in order; version 0 is a deletion. id orders changes within one revision.
  CREATE TABLE history (
    id INTEGER PRIMARY KEY,
    revision INTEGER NOT NULL,
    key BLOB NOT NULL,
    create_revision INTEGER NOT NULL,
    version INTEGER NOT NULL,
    lease INTEGER NOT NULL,
    value BLOB
  ) STRICT;
  CREATE INDEX history_by_key ON history (key, revision);
  CREATE INDEX history_by_revision ON history (revision);

  -- The keys that exist now. Values stay in history alone, so that a put writes its value once.
  CREATE TABLE current (
    key BLOB PRIMARY KEY,
    history_id INTEGER NOT NULL,
    revision INTEGER NOT NULL,
    create_revision INTEGER NOT NULL,
    version INTEGER NOT NULL,
    lease INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX current_by_lease ON current (lease) WHERE lease <> 0;

  CREATE TABLE lease (id INTEGER PRIMARY KEY, ttl_s INTEGER NOT NULL, remaining_ms INTEGER NOT NULL) STRICT;
  CREATE TABLE alarm (kind INTEGER PRIMARY KEY) STRICT;
  `,
  // first-id.ts searches by ID instead, because IDs grow with revisions.
  "DROP INDEX history_by_revision",
];

export interface Databases {
  readonly db: Database.Database;
  /** Read-only. It can keep reading one state while `db` writes the next. */
  readonly reader: Database.Database;
  close(): void;
}

/** Opens the store for this process only. */
export function openDatabases(file: string, initialRevision: number, log?: Pick<Logger, "error">): Databases {
  const lock = openLock(file);
  const db = new Database(file);
  try {
    // Lets `defragment` free pages in slices. SQLite applies it to an existing file only with a VACUUM.
    const incremental = db.pragma("auto_vacuum", { simple: true }) === 2;
    // Setting it again would write to the file, which fails on a full disk.
    if (!incremental) db.pragma("auto_vacuum = INCREMENTAL");
    db.pragma("journal_mode = WAL");
    // wal.ts syncs the log and runs the checkpoints.
    db.pragma("synchronous = NORMAL");
    db.pragma("wal_autocheckpoint = 0");
    db.pragma(`journal_size_limit = ${maxLogBytes}`);
    migrate(db, file, initialRevision);
    if (!incremental) db.exec("VACUUM");
    if (existsSync(vacuumMarkOf(file))) eraseDeletedData(db, file, log);
    reserveLog(db);
    recordLogSize(file, maxLogBytes);
    db.pragma("cache_size = -8000");
    const reader = new Database(file, { readonly: true });
    // Small, because each commit invalidates this cache.
    reader.pragma("cache_size = -1000");
    const close = () => {
      forgetLogSize(file);
      for (const each of [reader, db, lock]) each.close();
    };
    return { db, reader, close };
  } catch (error) {
    const hadLog = existsSync(`${file}-wal`);
    db.close();
    // SQLite deletes a log only after it has copied it to the database.
    if (hadLog && !existsSync(`${file}-wal`)) forgetLogSize(file);
    lock.close();
    throw error;
  }
}

/** Deleted rows stay in the unused parts of pages and of the log until both are written again. */
function eraseDeletedData(db: Database.Database, file: string, log: Pick<Logger, "error"> | undefined): void {
  try {
    db.exec("VACUUM");
    forgetLogSize(file);
    const [result] = db.pragma("wal_checkpoint(TRUNCATE)") as { readonly busy: number }[];
    if (result?.busy !== 0) throw new Error("another process reads the file");
    rmSync(vacuumMarkOf(file));
  } catch (error) {
    // The store must also open on a full disk.
    log?.error({ err: error }, "Cannot rebuild the datastore's file");
  }
}

/** Locks a file beside the database, because a lock on the database itself would exclude our own second connection. */
function openLock(file: string): Database.Database {
  const lock = new Database(`${file}.lock`, { timeout: 2_000 });
  try {
    lock.exec("BEGIN EXCLUSIVE");
    return lock;
  } catch (error) {
    lock.close();
    if (errorCode(error) === "SQLITE_BUSY") {
      throw new AppError("conflict", `cannot open datastore ${file}: another process uses it`, {
        remedy: "Stop the other k8s-datastore, or give this one its own --data-dir.",
        cause: error,
      });
    }
    throw error;
  }
}

/** The length that the log reaches between two checkpoints under load. */
const logBytes = 10_000_000;
const maxLogBytes = 32 * 1024 * 1024;

/**
 * Extends the log to its full length with a large write that is rolled back. Commits that overwrite the log do not change the
 * file's length, which makes their sync a third faster.
 */
function reserveLog(db: Database.Database): void {
  // With a tiny cache SQLite writes pages to the log before the transaction ends.
  db.pragma("cache_size = -200");
  try {
    db.exec(`BEGIN; CREATE TABLE reserve (bytes BLOB); INSERT INTO reserve VALUES (zeroblob(${logBytes})); ROLLBACK`);
  } catch (error) {
    // On a full disk the store still serves reads, and deletions as far as the log has space.
    if (errorCode(error) !== "SQLITE_FULL") throw error;
    if (db.inTransaction) db.exec("ROLLBACK");
  }
}

function migrate(db: Database.Database, file: string, initialRevision: number): void {
  const have = db.pragma("user_version", { simple: true }) as number;
  if (have > migrations.length) {
    throw new AppError(
      "conflict",
      `cannot open datastore ${file}: its schema version ${have} is newer than the latest known one, ${migrations.length}`,
      { remedy: "Use the version of k8s-datastore that wrote it, or a newer one." },
    );
  }
  db.transaction(() => {
    for (const [index, sql] of migrations.entries()) {
      if (index < have) continue;
      db.exec(sql);
      db.pragma(`user_version = ${index + 1}`);
    }
    const insert = db.prepare("INSERT INTO meta (name, value) VALUES (?, ?) ON CONFLICT DO NOTHING");
    const { clusterId, memberId, revision, compactRevision } = newStoreState(initialRevision);
    insert.run("cluster_id", clusterId);
    insert.run("member_id", memberId);
    insert.run("base_revision", revision);
    insert.run("compact_revision", compactRevision);
    // How far the compactor has freed old versions.
    insert.run("compacted_revision", compactRevision);
  }).exclusive();
}
