import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { isIgnored } from "../source/read-files.ts";

/** `My_App.yml` and the directory `my-app` both name the add-on `my-app`. */
export const addonNameOf = (file: string): string =>
  file
    .toLowerCase()
    .replace(/\.(ya?ml|json|tgz|tar\.gz)$/, "")
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replaceAll(/^-|-$/g, "");

/** The paths in the watched folder, by the name of their add-on. */
export async function listEntries(folder: string): Promise<ReadonlyMap<string, readonly string[]>> {
  const names = (await readdir(folder)).filter(
    (name) => !isIgnored(name) && !/\.(md|txt|skip)$|^(README|lost\+found)$/i.test(name),
  );
  return new Map(
    [...Map.groupBy(names.sort(), addonNameOf)].map(([name, files]) => [name, files.map((file) => join(folder, file))]),
  );
}
