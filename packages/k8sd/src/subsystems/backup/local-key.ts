import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { createSnapshotKey, keyIdOf, lockOf } from "./format/key.ts";

/** `k8s snapshot restore` looks for this name too. */
export const localKeyPath = (directory: string): string => join(directory, "local.key");

/**
 * Returns the lock of the directory's own key, and creates the key at the first call. It is beside the snapshots, so that whatever
 * keeps them also keeps their key.
 */
export async function localLock(directory: string): Promise<string> {
  const path = localKeyPath(directory);
  const known = await readTextIfThere(path);
  if (known === undefined) {
    const { text, lock } = createSnapshotKey();
    const content = `# Decrypts the snapshots with the key ID ${keyIdOf(lock)}.\n${text}\n`;
    await writeFileAtomic({ path, content, mode: 0o600 });
    return lock;
  }
  try {
    return lockOf(known);
  } catch (cause) {
    throw new AppError("conflict", `cannot save a snapshot: the key ${path} is damaged`, {
      cause,
      remedy: "Create your own with 'k8s snapshot key --out FILE'.",
    });
  }
}
