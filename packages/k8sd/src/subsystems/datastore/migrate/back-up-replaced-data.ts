import { mkdir, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import { contentOf, removeTree } from "../../../core/host/remove-tree.ts";

/** Backups in the data directory itself, where it is a disk of its own. */
const backupPrefix = "before-epoch-";

/**
 * Moves the data of a datastore to its backup. The mount point of a disk cannot be renamed, so there the backup is a
 * directory on the disk.
 */
export async function setAside(data: string, backup: string): Promise<void> {
  if (await exists(backup)) return;
  await mkdir(dirname(backup), { recursive: true, mode: 0o700 });
  // Data that was lost leaves an empty backup, to which an undo returns.
  await mkdir(data, { recursive: true, mode: 0o700 });
  if (dirname(backup) !== data) return rename(data, backup);
  const unfinished = unfinishedOf(backup);
  await mkdir(unfinished, { recursive: true, mode: 0o700 });
  await move(data, unfinished);
  await rename(unfinished, backup);
}

/** Deletes the new data and moves the old data back. Does nothing without a backup. */
export async function bringBack(data: string, backup: string): Promise<void> {
  const isInside = dirname(backup) === data;
  if (await exists(backup)) {
    if (!isInside) {
      await removeTree(data);
      return rename(backup, data);
    }
    for (const name of await dataIn(data)) await removeTree(join(data, name));
    await rename(backup, unfinishedOf(backup));
  }
  if (!isInside || !(await exists(unfinishedOf(backup)))) return;
  await move(unfinishedOf(backup), data);
  await removeTree(unfinishedOf(backup));
}

/** While it exists, the data directory has no new data. */
const unfinishedOf = (backup: string): string => `${backup}.unfinished`;

async function move(from: string, to: string): Promise<void> {
  for (const name of await dataIn(from)) await rename(join(from, name), join(to, name));
}

/** The names in the directory of a datastore, without the backups. */
export async function dataIn(directory: string): Promise<readonly string[]> {
  return (await contentOf(directory)).filter((name) => !name.startsWith(backupPrefix));
}
