import type { Node, Pod } from "../../core/kube/resources.ts";

/** True when an eviction moves the Pod to another node. The other Pods keep running during the upgrade of their node. */
export function movesAway({ metadata = {} }: Pod, { spec }: Node): boolean {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
  // Nothing replaces a Pod without a controller, and a Job counts an eviction as a failure.
  if (owner === undefined || owner.kind === "Job") return false;
  const cordonedAt = spec?.taints?.find(({ key }) => key === "node.kubernetes.io/unschedulable")?.timeAdded;
  // A Pod that came in spite of the cordon would return after each eviction.
  return !(Date.parse(metadata.creationTimestamp ?? "") > Date.parse(cordonedAt ?? ""));
}
