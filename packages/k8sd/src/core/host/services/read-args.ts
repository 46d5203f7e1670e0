import { join } from "node:path";
import { readEditedText } from "@k8sd/lib/read-file.ts";
import type { Paths } from "../paths.ts";
import { parseArgs } from "./args-file.ts";

/** The arguments of a service's next start, with the edits that people made in its file. */
export async function readArgs(
  paths: Pick<Paths, "args" | "snapCommon">,
  service: string,
): Promise<ReadonlyMap<string, string | undefined>> {
  const args = parseArgs((await readEditedText(join(paths.args, service))) ?? "");
  return new Map([...args].map(([flag, value]) => [flag, expandArgument(paths, value)]));
}

/** The value that a service gets for one in its file. */
export function expandArgument(paths: Pick<Paths, "snapCommon">, value: string | undefined): string | undefined {
  return value?.replace(/\$SNAP_COMMON\b|\$\{SNAP_COMMON\}/g, () => paths.snapCommon);
}
