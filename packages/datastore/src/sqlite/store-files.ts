import { closeSync, fsyncSync, openSync, readFileSync, readSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { errorCode, isMissingFile } from "@k8sd/lib/app-error.ts";

export const storeFile = (dataDir: string): string => join(dataDir, "datastore.db");

/** Exists while the store is open and after a crash, when the log has commits that the database lacks. */
export const logRecordOf = (file: string): string => `${file}.wal-size`;

/** Asks for a rebuild of the store's files at the next start. It is deleted when they contain no deleted data any more. */
export const vacuumMarkOf = (file: string): string => `${file}.vacuum`;

export interface StoreDamage {
  readonly path: string;
  readonly state: "missing" | "empty" | "damaged" | "truncated";
}

const magic = Buffer.from("SQLite format 3\0", "latin1");
const headerBytes = 100;
const userVersionAt = 60;

/**
 * Checks the files of a store without SQLite, which would create a missing database and delete the log of an empty one. A process
 * that has the store open must not call it, because closing a file releases the process's locks on it.
 */
export function findStoreDamage(file: string): StoreDamage | undefined {
  const size = sizeOf(file);
  if (!size) return { path: file, state: size === undefined ? "missing" : "empty" };
  const header = readHeader(file);
  if (size < headerBytes || !header.subarray(0, magic.length).equals(magic)) return { path: file, state: "damaged" };
  const log = `${file}-wal`;
  const logSize = sizeOf(log);
  // Until the first checkpoint, even the tables are only in the log.
  if (!logSize && header.readUInt32BE(userVersionAt) === 0) return { path: file, state: "empty" };
  if ((logSize ?? 0) >= recordedLogSize(file)) return undefined;
  return { path: log, state: logSize === undefined ? "missing" : logSize === 0 ? "empty" : "truncated" };
}

/**
 * Records a length below which the log does not shrink while the store is open. SQLite itself takes a lost log for an empty one.
 * @param limit SQLite's `journal_size_limit`
 */
export function recordLogSize(file: string, limit: number): void {
  const log = `${file}-wal`;
  try {
    sync(log);
    writeFileSync(logRecordOf(file), `${Math.min(statSync(log).size, limit)}\n`, { mode: 0o600, flush: true });
  } catch (error) {
    // The store must also open on a full disk.
    if (errorCode(error) !== "ENOSPC" && errorCode(error) !== "EDQUOT") throw error;
  }
}

/** Call it before the store is closed, which deletes the log. */
export function forgetLogSize(file: string): void {
  try {
    rmSync(logRecordOf(file));
    sync(dirname(file));
  } catch (error) {
    if (!isMissingFile(error)) throw error;
  }
}

function recordedLogSize(file: string): number {
  return sizeOf(logRecordOf(file)) ? Number(readFileSync(logRecordOf(file), "utf8")) || 0 : 0;
}

const sizeOf = (path: string): number | undefined => statSync(path, { throwIfNoEntry: false })?.size;

function readHeader(file: string): Buffer {
  const header = Buffer.alloc(headerBytes);
  withFile(file, (descriptor) => readSync(descriptor, header, 0, headerBytes, 0));
  return header;
}

export const sync = (path: string): void => withFile(path, fsyncSync);

function withFile(path: string, use: (descriptor: number) => unknown): void {
  const descriptor = openSync(path, "r");
  try {
    use(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
