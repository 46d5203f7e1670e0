import { exists } from "@k8sd/lib/read-file.ts";
import type { Paths } from "../../core/host/paths.ts";
import { nodePaths } from "../../core/node/spec.ts";
import { readNodeRecord } from "../../core/node/stored-node.ts";
import { createJournal } from "../../core/node-db/journal.ts";
import { readNodeDb } from "../../core/node-db/node-db.ts";
import type { StoredPlan } from "../../core/operations/stored-plan.ts";

/** Everything that this node created on its machine at its bootstrap or join and has not removed since. */
export interface Made {
  readonly paths: Paths;
  /** False when the node runs without the Kubernetes programs. */
  readonly kubernetes: boolean;
  readonly files: readonly string[];
  /** Parents first. */
  readonly directories: readonly string[];
  /** Directories that were there and empty. They stay. */
  readonly emptied: readonly string[];
}

/**
 * Reads the node's journal, which works without a running daemon. Returns undefined before a bootstrap or join and
 * after a leave.
 */
export async function readMade(host: Paths): Promise<Made | undefined> {
  if (!(await exists(host.nodeDb))) return undefined;
  using db = readNodeDb(host.nodeDb);
  const journal = createJournal(db, () => 0);
  const founding = ["bootstrap", "join"];
  const [operation = journal.newest(founding)] = journal.unfinished().filter(({ kind }) => founding.includes(kind));
  if (operation === undefined) return undefined;
  const record = readNodeRecord((JSON.parse(operation.plan) as StoredPlan).input);
  const notes = journal
    .steps(operation.id)
    .filter(({ state }) => state !== "undone")
    .map(({ note }) => JSON.parse(note ?? "{}") as Partial<Pick<Made, "files" | "directories" | "emptied">>);
  return {
    paths: nodePaths(host, record),
    kubernetes: record.kubernetes,
    files: notes.flatMap(({ files = [] }) => files),
    directories: notes.flatMap(({ directories = [] }) => directories),
    emptied: notes.flatMap(({ emptied = [] }) => emptied),
  };
}
