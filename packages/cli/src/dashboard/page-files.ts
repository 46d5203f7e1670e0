import { readdir, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { extname, join } from "node:path";

export interface PageFile {
  readonly type: string;
  readonly content: Uint8Array<ArrayBuffer>;
}

const types: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
  ".png": "image/png",
  ".txt": "text/plain; charset=utf-8",
};

const libraryFiles = {
  "uplot.js": "uplot/dist/uPlot.iife.min.js",
  "uplot.css": "uplot/dist/uPlot.min.css",
  "uplot-license.txt": "uplot/LICENSE",
};

/**
 * The page's files by their names. All are read at once, because an upgrade of k8sd deletes them while the command runs. The
 * program's bundle has them beside it too.
 */
export async function readPageFiles(): Promise<ReadonlyMap<string, PageFile>> {
  const files = [...(await pagePaths())].map(async ([name, path]): Promise<[string, PageFile]> => {
    return [name, { type: types[extname(name)] ?? "", content: new Uint8Array(await readFile(path)) }];
  });
  return new Map(await Promise.all(files));
}

/** The paths of the page's files, by their names. The build copies uPlot's into the folder; the sources use its package. */
export async function pagePaths(): Promise<ReadonlyMap<string, string>> {
  const directory = join(import.meta.dirname, "page");
  const names = (await readdir(directory)).filter((name) => extname(name) in types);
  const paths = new Map(names.map((name) => [name, join(directory, name)]));
  for (const [name, path] of Object.entries(libraryFiles)) {
    if (!paths.has(name)) paths.set(name, createRequire(import.meta.filename).resolve(path));
  }
  return paths;
}
