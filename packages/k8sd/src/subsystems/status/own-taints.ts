import { join } from "node:path";
import { readEditedText } from "@k8sd/lib/read-file.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { parseArgs } from "../../core/host/services/args-file.ts";

const flag = "--register-with-taints";

/** Returns the taints with which the node's kubelet registers. Its argument file may have been edited. */
export async function ownTaints({ paths, kubelet, extraArgs }: NodeSpec): Promise<readonly string[]> {
  const edited = parseArgs((await readEditedText(join(paths.args, "kubelet"))) ?? "");
  const configured = extraArgs.kubelet?.[flag];
  // kubelet prefers its argument to its configuration file, from which null removes the taints.
  const given = edited.size > 0 ? edited.get(flag) : (configured ?? undefined);
  if (given !== undefined) return given.split(",").map((taint) => taint.trim());
  return configured === null ? [] : kubelet.taints;
}
