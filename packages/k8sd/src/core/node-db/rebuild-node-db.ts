import { readdir, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorCode } from "@k8sd/lib/app-error.ts";
import { exists, sizeIfThere } from "@k8sd/lib/read-file.ts";
import { syncDirectory } from "@k8sd/lib/write-file.ts";
import Database from "better-sqlite3";
import { openNodeDb } from "./node-db.ts";
import { loadSpareRecord, readSpareRecord } from "./spare-record.ts";

/** A database that could not be used. */
export interface LostNodeDb {
  readonly state: "missing" | "empty" | "damaged";
  /** The new name of the damaged file. */
  readonly keptAs?: string;
  /** False without a copy of the record. */
  readonly isRebuilt: boolean;
}

const suffixes = ["-shm", "-wal", ""];

/** Deletes the damaged databases that were kept, which contain the node's record and may contain secrets. */
export async function removeDamagedNodeDbs(file: string): Promise<void> {
  const kept = (await readdir(dirname(file))).filter((name) => name.startsWith(`${basename(file)}.damaged-`));
  for (const name of kept) await rm(join(dirname(file), name), { force: true });
}

/**
 * Moves a damaged database aside, and creates one from the copy of the record. A crash at any point leaves the database missing or
 * complete.
 * @returns undefined for an intact database, and on a new machine
 */
export async function rebuildNodeDb(file: string, spare: string, nowMs: number): Promise<LostNodeDb | undefined> {
  const state = await findDamage(file);
  if (state === undefined) return undefined;
  const record = await readSpareRecord(spare);
  if (record === undefined && state !== "damaged") return undefined;
  const keptAs = `${file}.damaged-${new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, "")}`;
  // The WAL of the old file must not be applied to the new one.
  for (const suffix of suffixes) if (await exists(file + suffix)) await rename(file + suffix, keptAs + suffix);
  if (record !== undefined) {
    const rebuilt = `${file}.rebuilt`;
    for (const suffix of suffixes) await rm(rebuilt + suffix, { force: true });
    {
      using db = openNodeDb(rebuilt);
      loadSpareRecord(db, record);
    }
    await rename(rebuilt, file);
  }
  await syncDirectory(dirname(file));
  return { state, ...(state === "missing" ? {} : { keptAs }), isRebuilt: record !== undefined };
}

export const isCorruption = (error: unknown): boolean => /^SQLITE_(CORRUPT|NOTADB)/.test(String(errorCode(error)));

/** Only reads, so that a damaged file stays as it is. */
async function findDamage(file: string): Promise<LostNodeDb["state"] | undefined> {
  const size = await sizeIfThere(file);
  if (!size) return size === undefined ? "missing" : "empty";
  const db = new Database(file, { readonly: true, timeout: 5_000 });
  try {
    if (db.pragma("user_version", { simple: true }) === 0) return "empty";
    if (db.pragma("quick_check(1)", { simple: true }) !== "ok") return "damaged";
    // A node that has left still has that operation.
    const isUsed = db.prepare("SELECT 1 FROM node UNION ALL SELECT 1 FROM operation").get() !== undefined;
    return isUsed ? undefined : "empty";
  } catch (error) {
    // Other errors, such as those of a full disk, say nothing about the content.
    return isCorruption(error) ? "damaged" : undefined;
  } finally {
    db.close();
  }
}
