import { join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import { z } from "zod";
import type { Paths } from "../host/paths.ts";
import type { NodeDb } from "./node-db.ts";

/** A leave undoes the bootstrap or join, and the next start finishes or undoes an unfinished operation. */
const neededOperations = `SELECT id FROM operation
  WHERE state IN ('running', 'undoing') OR (state = 'done' AND kind IN ('bootstrap', 'join'))`;

/** The rows that a member cannot get from its cluster. The secrets of operations stay in the database alone. */
const queries: Readonly<Record<string, string>> = {
  node: "SELECT * FROM node",
  machine: "SELECT * FROM machine",
  roster: "SELECT * FROM roster",
  agent_api: "SELECT * FROM agent_api",
  operation: `SELECT * FROM operation WHERE id IN (${neededOperations})`,
  operation_step: `SELECT * FROM operation_step WHERE operation_id IN (${neededOperations})`,
};

const column = z.string().regex(/^\w+$/);
const spareRecord = z.record(z.string(), z.array(z.record(column, z.union([z.string(), z.number(), z.null()]))));
export type SpareRecord = z.infer<typeof spareRecord>;

export const spareRecordPath = ({ spare }: Pick<Paths, "spare">): string => join(spare, "record.json");

/** Returns undefined on a machine that is not a member, and when the copy is damaged too. */
export async function readSpareRecord(path: string): Promise<SpareRecord | undefined> {
  const text = await readTextIfThere(path);
  try {
    return spareRecord.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}

/** Fills a new database. */
export function loadSpareRecord(db: NodeDb, record: SpareRecord): void {
  db.transaction(() => {
    for (const table of Object.keys(queries)) {
      for (const row of record[table] ?? []) {
        const names = Object.keys(row);
        db.prepare(`INSERT INTO ${table} (${names.join()}) VALUES (${names.map((name) => `@${name}`).join()})`).run(
          row,
        );
      }
    }
  })();
}

export interface SpareKeeper extends AsyncDisposable {
  /** Brings the copy up to date. Logs an error, and keeps the copy that it has. */
  update(): Promise<void>;
  /** True after an update has failed. */
  isBehind(): boolean;
}

/** Writes the copy after each change of its rows while the node is a member, and deletes it when the node has left. */
export function keepSpareRecord(db: NodeDb, path: string, log: Logger): SpareKeeper {
  let last = Promise.resolve();
  let isQueued = false;
  let isBehind = false;

  async function write(): Promise<void> {
    const rowsOf = (table: string): unknown[] => db.prepare(queries[table] ?? "").all();
    if (rowsOf("node").length === 0) return removeFile(path);
    const content = JSON.stringify(Object.fromEntries(Object.keys(queries).map((table) => [table, rowsOf(table)])));
    const outcome = await writeFileIfChanged({ path, content, mode: 0o600 });
    // SQLite takes a lost WAL for an empty one, so the WAL must not be the only place of these rows.
    if (outcome === "changed" && !isQueued) db.pragma("wal_checkpoint(PASSIVE)");
  }

  function update(): Promise<void> {
    if (isQueued) return last;
    isQueued = true;
    last = last.then(async () => {
      isQueued = false;
      try {
        await write();
        isBehind = false;
      } catch (error) {
        if (!isBehind) log.warn({ path, error: errorText(error) }, "Cannot write the copy of the node's record");
        isBehind = true;
      }
    });
    return last;
  }

  // Transactions are synchronous, so the update runs after their end.
  db.function("record_changed", () => void update());
  db.pragma("temp_store = MEMORY");
  for (const table of Object.keys(queries)) {
    for (const event of ["INSERT", "UPDATE", "DELETE"]) {
      db.exec(`CREATE TEMP TRIGGER ${table}_${event} AFTER ${event} ON ${table} BEGIN SELECT record_changed(); END`);
    }
  }
  return { update, isBehind: () => isBehind, [Symbol.asyncDispose]: update };
}
