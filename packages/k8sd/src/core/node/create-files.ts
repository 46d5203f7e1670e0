import { mkdir, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorCode } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { ensureDirectory, type FileSpec, removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { DirectorySpec } from "../components/component.ts";
import type { Conflict } from "../host/host.ts";
import { clearDirectory, type NodeDirectory, nodeDirectories, ownNames } from "../host/node-directories.ts";
import type { Paths } from "../host/paths.ts";
import { conflictsError } from "../host/preflight.ts";
import { contentOf } from "../host/remove-tree.ts";
import type { StepContext } from "../operations/plan.ts";
import { type LocalNode, purposeOf } from "./record.ts";

/** Files and directories that a step is about to create, recorded for its undo. */
interface Made {
  readonly files: readonly string[];
  /** Parents first. */
  readonly directories: readonly string[];
  /** Directories of the node that were there and empty, for example new disks. */
  readonly emptied?: readonly string[];
}

function remember(context: StepContext, made: Made): void {
  context.remember({ ...made });
}

function remembered(context: StepContext): Made {
  return (context.note as unknown as Made | undefined) ?? { files: [], directories: [] };
}

/** Returns the missing directories and their missing parents, parents first. */
async function missingDirectories(paths: readonly string[]): Promise<readonly string[]> {
  const missing = new Set<string>();
  for (const path of paths) {
    for (let at = path; !missing.has(at) && !(await exists(at)); at = dirname(at)) missing.add(at);
  }
  return [...missing].sort((a, b) => a.length - b.length);
}

/**
 * Writes files that must not exist yet. Existing files belong to others and are neither read nor replaced.
 * @param later further paths that the step creates itself, recorded with the files
 */
export async function createFiles(
  files: readonly FileSpec[],
  context: StepContext,
  later: readonly string[] = [],
): Promise<void> {
  const foreign: string[] = [];
  for (const file of files) if (await exists(file.path)) foreign.push(file.path);
  if (foreign.length > 0) {
    throw conflictsError(purposeOf(context.input as LocalNode), foreignFiles(foreign));
  }
  const paths = [...files.map((file) => file.path), ...later];
  remember(context, { files: paths, directories: await missingDirectories(paths.map(dirname)) });
  for (const [index, file] of files.entries()) {
    context.signal.throwIfAborted();
    await writeFileAtomic(file);
    context.progress({ done: index + 1, of: files.length });
  }
}

/** Returns one conflict that names the files, or none. */
export function foreignFiles(paths: readonly string[]): readonly Conflict[] {
  if (paths.length === 0) return [];
  const shown = paths.slice(0, 5).join(", ") + (paths.length > 5 ? ` and ${paths.length - 5} more` : "");
  return [
    {
      message: `these files exist already and are not of k8sd: ${shown}`,
      remedy: "Move these files to another place; k8s never deletes files that it did not create.",
    },
  ];
}

/**
 * Removes the files that `createFiles` recorded, and the directories created for them unless they have other content
 * now.
 * @param isTakenOver spares the files that belong to another tool by now
 */
export async function removeFiles(
  context: StepContext,
  isTakenOver?: (path: string) => Promise<boolean>,
): Promise<void> {
  const { files, directories } = remembered(context);
  for (const path of files) if (!(await isTakenOver?.(path))) await removeFile(path);
  await removeEmptyDirectories(directories);
}

/** @param directories parents first */
export async function removeEmptyDirectories(directories: readonly string[]): Promise<void> {
  for (const path of directories.toReversed()) {
    await rmdir(path).catch(() => {
      // The directory has other content or is already gone.
    });
  }
}

/** The node's directories among these. Others that it created, such as their parents, have only the files that it recorded. */
export function nodeDirectoriesAmong(created: readonly string[], paths: Paths): readonly NodeDirectory[] {
  return Object.values(nodeDirectories(paths)).filter(({ path }) => created.includes(path));
}

export function isWithin(path: string, place: string): boolean {
  return path === place || path.startsWith(join(place, "/"));
}

/**
 * Creates the missing directories and records them.
 * @param later directories that later operations may create or fill
 */
export async function createDirectories(
  directories: readonly DirectorySpec[],
  context: StepContext,
  later: readonly string[],
): Promise<void> {
  const missing = await missingDirectories(directories.map(({ path }) => path));
  const laterMissing = await missingDirectories(later);
  const own = [...directories.flatMap(({ path, own: isOwn }) => (isOwn ? [path] : [])), ...later];
  remember(context, {
    files: [],
    directories: [...new Set([...missing, ...laterMissing])],
    emptied: await emptyOnes([...new Set(own)], (context.input as LocalNode).spec.paths),
  });
  const modes = new Map(directories.map(({ path, mode }) => [path, mode]));
  for (const path of missing) {
    const mode = modes.get(path);
    // Parents without a requested mode stay accessible to other programs.
    if (mode === undefined) await mkdir(path, { recursive: true, mode: 0o755 });
    else await ensureDirectory(path, mode);
  }
}

/** The directories of kubelet and containerd also count with the files of users that an earlier leave has kept. */
async function emptyOnes(directories: readonly string[], paths: Paths): Promise<readonly string[]> {
  const { kubelet, containerdRoot } = nodeDirectories(paths);
  const isEmpty = async (path: string): Promise<boolean> => {
    const shared = [kubelet, containerdRoot].find((each) => each.path === path);
    return (await exists(path)) && (await (shared === undefined ? contentOf(path) : ownNames(shared))).length === 0;
  };
  const found = await Promise.all(directories.map(isEmpty));
  return directories.filter((_path, index) => found[index]);
}

/**
 * Removes the node's files from the directories that `createDirectories` created or found empty. Then removes those that it
 * created, unless they have other content.
 * @param later as for `createDirectories`
 */
export async function removeDirectories(context: StepContext, paths: Paths, later: readonly string[]): Promise<void> {
  if (context.note === undefined) return;
  const { directories, emptied } = remembered(context);
  // Earlier releases record no empty directories, and refuse a host where one of `later` has content.
  const own = nodeDirectoriesAmong([...directories, ...(emptied ?? later)], paths);
  for (const directory of own) await removeDeletable(clearDirectory(directory));
  await removeEmptyDirectories([...directories, ...(emptied === undefined ? later : [])]);
}

/** Errors of a disk that is read-only or broken, and of files that are protected. Another try does not help. */
const lastingErrors: ReadonlySet<unknown> = new Set(["EACCES", "EIO", "EPERM", "EROFS", "EUCLEAN"]);

/** What cannot be deleted must not keep a node in its cluster. `k8s leave` names the directories that still have files. */
export async function removeDeletable(removal: Promise<void>): Promise<void> {
  try {
    await removal;
  } catch (error) {
    if (!lastingErrors.has(errorCode(error))) throw error;
  }
}
