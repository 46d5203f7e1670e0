import { readdir, readFile, realpath, stat } from "node:fs/promises";
import { join } from "node:path";
import { errorCode, errorText, isMissingFile } from "@k8sd/lib/app-error.ts";
import { formatBytes } from "@k8sd/lib/bytes.ts";
import { decodeText, EncodingError } from "@k8sd/lib/decode-text.ts";
import { invalidAt, limits, splitRemedy } from "../content.ts";

export interface SourceFile {
  readonly path: string;
  readonly bytes: Buffer;
}

export const isManifestFile = (path: string): boolean => /\.(ya?ml|json)$/i.test(path);
export const isChartArchive = (path: string): boolean => /\.(tgz|tar\.gz)$/i.test(path);

/** Hidden files, and what editors and package managers leave beside a file. */
export const isIgnored = (name: string): boolean =>
  /^[.#]|~$|\.(sw[a-p]|bak|orig|tmp|dpkg-\w+|rpm(new|save))$/.test(name);

/**
 * Reads files and nested directories in the order of their names, and follows links.
 * @param visit is called before each directory and file is read
 */
export async function readFiles(
  paths: readonly string[],
  visit: (path: string) => void = () => {},
): Promise<readonly SourceFile[]> {
  const files: SourceFile[] = [];
  const directories = new Set<string>();
  let total = 0;

  async function read(path: string): Promise<void> {
    const found = await stat(path).catch(unreadable(path));
    visit(path);
    if (found.isDirectory()) {
      const real = await realpath(path);
      if (directories.has(real)) return;
      directories.add(real);
      const names = await readdir(path).catch(unreadable(path));
      for (const name of names.filter((each) => !isIgnored(each)).sort()) await read(join(path, name));
    } else if (!found.isFile()) {
      throw invalidAt(path, "it is not a regular file", "Name a file or a directory, or - for standard input.");
    } else {
      total += found.size;
      if (total > limits.fileBytes) {
        throw invalidAt(path, `the add-on's files exceed the limit of ${formatBytes(limits.fileBytes)}`, splitRemedy);
      }
      files.push({ path, bytes: await readFile(path).catch(unreadable(path)) });
    }
    if (files.length + directories.size > limits.files) {
      throw invalidAt(path, `the add-on has more than ${limits.files} files`, splitRemedy);
    }
  }

  for (const path of paths) await read(path);
  return files;
}

const unreadable =
  (path: string) =>
  (error: unknown): never => {
    const isMissing = isMissingFile(error) || errorCode(error) === "ENOTDIR";
    throw invalidAt(path, isMissing ? "there is no such file or directory" : errorText(error), "Check the path.");
  };

export function textOf({ path, bytes }: SourceFile): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    throw error instanceof EncodingError ? invalidAt(`${path}:${error.at.line}`, error.reason, error.remedy) : error;
  }
}
