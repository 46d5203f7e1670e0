import { lstat, readFile, realpath, rm, rmdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorCode, isMissingFile } from "@k8sd/lib/app-error.ts";
import { namesIn } from "@k8sd/lib/read-file.ts";

/** mkfs creates this directory on each ext file system, for fsck. */
export const lostAndFound = "lost+found";

/** The names in a directory. A new disk that is mounted there counts as empty. */
export async function contentOf(directory: string): Promise<readonly string[]> {
  return (await namesIn(directory)).filter((name) => name !== lostAndFound);
}

/** All mount points of this machine in the order of their mounts. */
export async function mountPoints(): Promise<readonly string[]> {
  const lines = (await readFile("/proc/self/mountinfo", "utf8")).split("\n");
  return (
    lines
      .flatMap((line) => line.split(" ")[4] ?? [])
      // The kernel escapes space, tab, newline and backslash as octal.
      .map((path) =>
        path.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8))),
      )
  );
}

/** True for a mount point and for a link to another directory. Renaming either one would not move its content. */
export async function isOwnDisk(path: string): Promise<boolean> {
  return (await isLink(path)) || (await mountPoints()).includes(await resolved(path));
}

/**
 * Deletes a directory with its content. A disk that is mounted there, or a link to another directory, is emptied and
 * stays. Disks that are mounted further down are not touched.
 */
export async function removeTree(path: string, mounts?: readonly string[]): Promise<void> {
  const all = mounts ?? (await mountPoints());
  // Mount points have no links in their paths.
  const at = join(await resolved(dirname(path)), basename(path));
  if (all.includes(at) || (await isLink(at))) return removeEntries(at, await contentOf(at), all);
  await removeBelow(at, all);
}

/** Deletes these entries of a directory. Follows no link among them, and touches no disk that is mounted there. */
export async function removeEntries(path: string, names: readonly string[], mounts?: readonly string[]): Promise<void> {
  const all = mounts ?? (await mountPoints());
  const directory = await resolved(path);
  for (const name of names) await removeBelow(join(directory, name), all);
}

async function removeBelow(path: string, mounts: readonly string[]): Promise<void> {
  if (mounts.includes(path)) return;
  if (!mounts.some((mount) => mount.startsWith(`${path}/`))) {
    return rm(path, { recursive: true, force: true, maxRetries: 3 });
  }
  for (const name of await namesIn(path)) await removeBelow(join(path, name), mounts);
  await rmdir(path).catch((error: unknown) => {
    // The directory leads to a mount point.
    if (errorCode(error) !== "ENOTEMPTY" && !isMissingFile(error)) throw error;
  });
}

/** The path without links. A missing path stays as it is. */
export async function resolved(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch (error) {
    if (isMissingFile(error)) return path;
    throw error;
  }
}

async function isLink(path: string): Promise<boolean> {
  try {
    return (await lstat(path)).isSymbolicLink();
  } catch (error) {
    if (isMissingFile(error)) return false;
    throw error;
  }
}
