import { chmodSync, closeSync, mkdirSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import Database from "better-sqlite3";
import { migrations } from "./migrations.ts";

/** The node's SQLite database: identity, journal of operations, audit log. Only one process writes to it. */
export type NodeDb = Database.Database & Disposable;

/** @param file absolute path, or ":memory:" in tests. */
export function openNodeDb(file: string): NodeDb {
  if (file !== ":memory:") makePrivate(file);
  const db = new Database(file);
  db.pragma("journal_mode = WAL");
  // Every commit must reach the disk, because the journal records a step before it runs.
  db.pragma("synchronous = FULL");
  // Overwrites the secrets of an operation when they are deleted.
  db.pragma("secure_delete = ON");
  db.pragma("foreign_keys = ON");
  db.pragma("busy_timeout = 5000");
  migrate(db, file);
  if (file !== ":memory:") reserveSpace(db);
  return Object.assign(db, { [Symbol.dispose]: () => void db.close() });
}

/** Opens an existing database for reading, while the daemon may have it open. */
export function readNodeDb(file: string): NodeDb {
  const db = new Database(file, { readonly: true, fileMustExist: true, timeout: 5_000 });
  return Object.assign(db, { [Symbol.dispose]: () => void db.close() });
}

/** SQLite creates the WAL with the mode of the database file. */
function makePrivate(file: string): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  closeSync(openSync(file, "a", 0o600));
  chmodSync(file, 0o600);
}

/** Enough for the records of several operations. */
const reservedBytes = 512 * 1024;

/**
 * Allocates disk space in the database and its WAL, so that an operation can be journaled and undone on a full disk. Checkpoints
 * are frequent enough that the WAL restarts before it grows beyond this.
 */
function reserveSpace(db: Database.Database): void {
  db.pragma(`wal_autocheckpoint = ${reservedBytes / 4096 / 2}`);
  try {
    db.exec("CREATE TABLE IF NOT EXISTS reserve (filler BLOB)");
    db.prepare("INSERT INTO reserve VALUES (zeroblob(?))").run(reservedBytes);
    db.exec("DROP TABLE reserve");
    db.pragma("wal_checkpoint(RESTART)");
  } catch (error) {
    // The daemon must also start on a full disk.
    if (!(error instanceof Database.SqliteError && error.code === "SQLITE_FULL")) throw error;
  }
}

function migrate(db: Database.Database, file: string): void {
  const current = Number(db.pragma("user_version", { simple: true }));
  if (current > migrations.length) {
    throw new AppError(
      "conflict",
      `cannot open ${file}: its schema version ${current} is newer than ${migrations.length}, the newest this k8sd knows`,
      { remedy: "Run the k8sd version that wrote it, or a newer one." },
    );
  }
  for (const [index, sql] of migrations.entries()) {
    if (index < current) continue;
    db.transaction(() => {
      db.exec(sql);
      db.pragma(`user_version = ${index + 1}`);
    })();
  }
}
