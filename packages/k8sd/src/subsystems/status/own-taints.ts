import type { NodeSpec } from "../../core/components/component.ts";
import { readArgs } from "../../core/host/services/read-args.ts";

const flag = "--register-with-taints";

/** Returns the taints with which the node's kubelet registers. Its argument file may have been edited. */
export async function ownTaints({ paths, kubelet, extraArgs }: NodeSpec): Promise<readonly string[]> {
  const edited = await readArgs(paths, "kubelet");
  const configured = extraArgs.kubelet?.[flag];
  // kubelet prefers its argument to its configuration file, from which null removes the taints.
  const given = edited.size > 0 ? edited.get(flag) : (configured ?? undefined);
  if (given !== undefined) return given.split(",").map((taint) => taint.trim());
  return configured === null ? [] : kubelet.taints;
}
