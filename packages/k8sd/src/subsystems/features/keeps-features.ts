import type { NodeTurn, UpgradeRecord } from "../../core/ledger/upgrade-records.ts";

const hasOldRelease = ({ state }: NodeTurn): boolean => state !== "installing" && state !== "done";

/**
 * Whether a control plane may change the objects of features. Those of a new release follow when all nodes have it, because each node
 * gets their images with its package. Until then, control planes with the old release keep them as they are.
 */
export function keepsFeatures(
  { phase, nodes }: Pick<UpgradeRecord, "phase" | "nodes">,
  id: string,
  isAlive: (id: string) => boolean,
): boolean {
  const own = nodes.find((node) => node.id === id);
  if (phase === "done" || (own !== undefined && hasOldRelease(own))) return true;
  // An upgrade that ended early leaves nodes of both releases.
  return (
    (phase === "failed" || phase === "aborted") &&
    !nodes.some((node) => node.role === "control-plane" && hasOldRelease(node) && isAlive(node.id))
  );
}
