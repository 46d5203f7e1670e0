import { isDeepStrictEqual } from "node:util";
import { errorText } from "@k8sd/lib/app-error.ts";
import { listArgs } from "./args-file.ts";
import { isOurs, type Settings, type Written, without } from "./manual-edits.ts";
import type { Edits, ServiceFilesSpec } from "./service-files.ts";

/**
 * Fits the settings to the arguments that the user has written into the file.
 * @returns `spec` itself if they fit already, or with the reason if an argument is invalid
 */
export function fitToManualArgs(
  spec: ServiceFilesSpec,
  argsText: string,
  written: Written,
  how: Edits,
): { readonly spec: ServiceFilesSpec; readonly invalid?: string } {
  if (spec.fitTo === undefined) return { spec };
  const stays = (flag: string): boolean => how === "keep" || !(flag in spec.args || flag in written);
  const manual = manualArgs(argsText, spec.args, written, stays);
  const flags = Object.keys(manual);
  if (flags.length === 0) return { spec };
  let fitted: Pick<ServiceFilesSpec, "args" | "files">;
  try {
    fitted = spec.fitTo(manual);
  } catch (error) {
    // An invalid argument must not block all other changes on the node.
    return { spec, invalid: errorText(error) };
  }
  const { args, files } = fitted;
  // The user's values must not be recorded as k8sd's, which would remove them in the next pass.
  const replaced = Object.entries(spec.args).filter(([flag]) => flags.includes(flag));
  const next = { ...spec, args: { ...without(args, flags), ...Object.fromEntries(replaced) }, files };
  return { spec: isDeepStrictEqual(next, spec) ? spec : next };
}

/**
 * The arguments of a file that come from the user, with commas between the values of a flag that has several lines.
 * k8sd's line of such a flag counts too, because lists add up.
 * @param stays whether the user's value of a flag will stay in the file
 */
function manualArgs(text: string, wanted: Settings, written: Written, stays: (flag: string) => boolean): Settings {
  const found = new Map<string, string>();
  const theirs = new Set<string>();
  const lines = listArgs(text);
  for (const [index, { key, value }] of lines.entries()) {
    const isManual = stays(key) && wanted[key] !== (value ?? "") && !isOurs(value ?? "", written, key);
    // Kubernetes accepts both spellings.
    const flag = key.replaceAll("_", "-");
    if (isManual) theirs.add(flag);
    // k8sd updates its line only while it is the last one of the flag.
    const isUpdated = !isManual && index === lines.findLastIndex((line) => line.key === key);
    const next = isUpdated ? wanted[key] : (value ?? "true");
    if (next !== undefined) found.set(flag, [found.get(flag) ?? [], next].flat().join(","));
  }
  return Object.fromEntries([...found].filter(([flag]) => theirs.has(flag)));
}
