import { rm } from "node:fs/promises";
import { join } from "node:path";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import type { Paths } from "../host/paths.ts";
import type { NodeDb } from "../node-db/node-db.ts";

/** undefined where the machine has none: in images it is empty or "uninitialized" until the first boot. */
async function readMachineId(root: string): Promise<string | undefined> {
  const text = (await readTextIfThere(join(root, "etc/machine-id")))?.trim() ?? "";
  return /^[\da-f]{32}$/.test(text) ? text : undefined;
}

/**
 * Deletes the keys of a machine that was cloned before it became a member, so that each clone makes its own. A member
 * keeps its keys, because its state may have been restored on another machine.
 */
export async function deleteClonedKeys(
  db: NodeDb,
  paths: Pick<Paths, "root" | "nodeKey" | "sealKey">,
  isBound: boolean,
): Promise<boolean> {
  const id = await readMachineId(paths.root);
  if (id === undefined) return false;
  const before = db.prepare<[], { id: string }>("SELECT id FROM machine WHERE only_row = 1").get()?.id;
  if (before === id) return false;
  const isClone = before !== undefined && !isBound;
  if (isClone) {
    await Promise.all([paths.nodeKey, paths.sealKey].map((path) => rm(path, { force: true })));
    // Clients of the original machine must not control its clones.
    db.prepare("DELETE FROM agent_api WHERE name = 'authority'").run();
  }
  // After the keys, so that a crash in between repeats the deletion.
  db.prepare("INSERT OR REPLACE INTO machine (only_row, id) VALUES (1, ?)").run(id);
  return isClone;
}
