import type { RestorePlan, RestoreResponse } from "@k8sd/api-types";
import type { Output } from "./output.ts";
import { wholeSeconds } from "./time.ts";

/** Describes the restore to the user before it starts. */
export function restorePlanText(plan: RestorePlan): string {
  const { from, created, keys, node, engine, epoch } = plan;
  const time = wholeSeconds(created);
  const lines = [
    `The snapshot was saved at ${time}: ${keys} keys at revision ${from.revision}, from ${engineText(from.engine)} on ${from.node}, epoch ${from.epoch} of cluster ${plan.cluster}.`,
    plan.mode === "new"
      ? `This machine becomes ${node}, the only control plane of the cluster, with its data in ${engineText(engine)}. Epoch ${epoch} starts.`
      : `${node} becomes the only control plane of the cluster. Epoch ${epoch} starts.`,
    plan.mode === "new"
      ? "Later changes are not in the snapshot. The old control planes must not be started again."
      : "Later changes will be lost.",
    plan.mode === "new"
      ? "All join tokens are revoked. Afterwards, repeat the removals of workers and revocations of other tokens since the snapshot."
      : "All join tokens are revoked.",
    ...(plan.removed.length === 0
      ? []
      : [`Removed control planes, which can join again as new nodes: ${plan.removed.join(", ")}.`]),
    ...(plan["removed-since"] === undefined ? [] : [`Workers that stay removed: ${plan["removed-since"].join(", ")}.`]),
    ...(plan.kept.length === 0 ? [] : [`Remaining workers: ${plan.kept.join(", ")}.`]),
    ...(plan.backup === undefined ? [] : [`The current data of this node will be kept in ${plan.backup}.`]),
  ];
  return `${lines.join("\n")}\n`;
}

export function restoredOutput({ node, epoch, backup }: RestoreResponse, { removed }: RestorePlan): Output {
  const value = () => ({ node, epoch, ...(backup === undefined ? {} : { backup }) });
  const lines = [
    `Restored the cluster on ${node}; it is in epoch ${epoch} now.`,
    ...(backup === undefined ? [] : [`The old data of this node is in ${backup}.`]),
    ...(removed.length === 0
      ? []
      : [`Join ${removed.join(", ")} again with 'k8s get-join-token' and 'k8s join-cluster'.`]),
  ];
  return { plain: () => lines.join("\n"), json: value, yaml: value };
}

function engineText(engine: string): string {
  return engine === "external" ? "an external datastore" : engine;
}
