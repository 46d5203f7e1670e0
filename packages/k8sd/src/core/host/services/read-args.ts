import { join } from "node:path";
import { readEditedText } from "@k8sd/lib/read-file.ts";
import type { Paths } from "../paths.ts";
import { parseArgs } from "./args-file.ts";

/** The arguments of a service's next start, with the edits that people made in its file. */
export async function readArgs(
  paths: Pick<Paths, "args" | "snap" | "snapCommon">,
  service: string,
): Promise<ReadonlyMap<string, string | undefined>> {
  const args = parseArgs((await readEditedText(join(paths.args, service))) ?? "");
  return new Map([...args].map(([flag, value]) => [flag, expandArgument(paths, value)]));
}

/** The value that a service gets for one in its file, as in `run-service`. Services have the `$SNAP_DATA` of k8sd, if any. */
export function expandArgument(
  paths: Pick<Paths, "snap" | "snapCommon">,
  value: string | undefined,
): string | undefined {
  const directories = new Map([
    ["SNAP", paths.snap],
    ["SNAP_COMMON", paths.snapCommon],
    ["SNAP_DATA", process.env.SNAP_DATA],
  ]);
  return value?.replace(/\$\w+|\$\{\w+\}/g, (text) => directories.get(text.replace(/\W/g, "")) ?? text);
}
