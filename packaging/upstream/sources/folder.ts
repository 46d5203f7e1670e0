import { constants } from "node:fs";
import { copyFile, cp, mkdir, readdir, realpath, stat, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { AppError, isMissingFile } from "@k8sd/lib/app-error.ts";

export interface FolderFile {
  /** Name in the result: `kubelet`, `cni/bridge`. */
  readonly file: string;
  /** The target of a link, so that links to a multi-call binary stay links. */
  readonly real: string;
  /** Changes when the user replaces the file. */
  readonly mark: string;
}

/** Finds a program's files in the user's folder, as `bin/NAME` or `NAME`. @returns undefined when one is missing */
export async function findInFolder(
  folder: string,
  files: readonly string[],
): Promise<readonly FolderFile[] | undefined> {
  const found: FolderFile[] = [];
  for (const file of files) {
    const one = await firstFile([join(folder, "bin", file), join(folder, file), join(folder, basename(file))], file);
    if (one === undefined) return undefined;
    found.push(one);
  }
  return found;
}

async function firstFile(candidates: readonly string[], file: string): Promise<FolderFile | undefined> {
  for (const candidate of candidates) {
    try {
      const real = await realpath(candidate);
      const { size, mtimeMs, mode } = await stat(real);
      if ((mode & constants.S_IFMT) !== constants.S_IFREG || (mode & constants.S_IXUSR) === 0) continue;
      return { file, real, mark: `${real} ${size} ${mtimeMs}` };
    } catch (error) {
      if (!isMissingFile(error)) throw error;
    }
  }
  return undefined;
}

/** Copies the files, so that later changes in the user's folder have no effect. */
export async function copyFromFolder(found: readonly FolderFile[], tree: string): Promise<void> {
  for (const { file, real } of found) {
    const target = join(tree, "bin", file);
    const copy = join(dirname(target), basename(real));
    await mkdir(dirname(target), { recursive: true });
    await copyFile(real, copy, constants.COPYFILE_FICLONE);
    if (copy !== target) await symlink(basename(real), target);
  }
}

/** Looks for files in a folder of the user's folder. @returns a mark of their content; undefined when a file is missing */
export async function findFiles(folder: string, files: readonly string[]): Promise<string | undefined> {
  const marks: string[] = [];
  for (const file of files) {
    try {
      const { size, mtimeMs } = await stat(join(folder, file));
      marks.push(`${file} ${size} ${mtimeMs}`);
    } catch (error) {
      if (isMissingFile(error)) return undefined;
      throw error;
    }
  }
  return marks.join("\n");
}

/** Copies a folder of the user's folder, for example `usr`, the host layer. */
export async function copyTree(from: string, name: string, tree: string): Promise<void> {
  await cp(join(from, name), join(tree, name), { recursive: true, verbatimSymlinks: true });
}

/** Rejects a folder that does not exist. Without this, everything would be downloaded or built. */
export async function checkFolder(folder: string): Promise<void> {
  try {
    await readdir(folder);
  } catch (error) {
    throw new AppError("invalid", `cannot use the components folder ${folder}: it cannot be read`, {
      field: "K8SD_COMPONENTS_DIR",
      remedy: "set K8SD_COMPONENTS_DIR to a folder with the programs (NAME or bin/NAME), or unset it",
      cause: error,
    });
  }
}
