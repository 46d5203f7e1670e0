import type { Pod, Toleration, Volume } from "../../core/kube/resources.ts";
import { outOfService } from "./fence/marks.ts";

const unreachable = "node.kubernetes.io/unreachable";
/** kube-apiserver gives it to every Pod without a toleration of its own. */
const defaultSeconds = 300;
/** Controllers whose Pods have no identity, so that two of them may run for a while. */
const interchangeable: readonly string[] = ["ReplicaSet", "ReplicationController"];
/** Volumes that a new Pod gets anew. */
const disposable: readonly (keyof Volume)[] = ["configMap", "secret", "projected", "downwardAPI", "emptyDir", "image"];

/** True when a copy of the Pod may start while it may still run. Kubernetes applies any toleration but the default itself. */
export function isReplaceable(pod: Pod): boolean {
  const { metadata, spec, status } = pod;
  const owner = metadata?.ownerReferences?.find(({ controller }) => controller === true);
  return (
    wasScheduled(pod) &&
    metadata?.deletionTimestamp === undefined &&
    status?.phase !== "Succeeded" &&
    status?.phase !== "Failed" &&
    interchangeable.includes(owner?.kind ?? "") &&
    (spec?.volumes ?? []).every((volume) => disposable.some((kind) => volume[kind] !== undefined)) &&
    tolerationsOf(pod, { key: unreachable }).every(({ tolerationSeconds }) => tolerationSeconds === defaultSeconds)
  );
}

/** True when the Pod leaves a fenced node now. A grace period of 0 means that only finalizers keep it. */
export function leavesFencedNode(pod: Pod): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata ?? {};
  if (!wasScheduled(pod)) return false;
  if (deletionTimestamp !== undefined) return deletionGracePeriodSeconds !== 0;
  return tolerationsOf(pod, outOfService).length === 0;
}

/** False for the successor of a Pod whose template names the dead node, which would be deleted and created without end. */
function wasScheduled({ status }: Pod): boolean {
  return status?.conditions?.some(({ type }) => type === "PodScheduled") ?? false;
}

function tolerationsOf({ spec }: Pod, taint: { readonly key: string; readonly value?: string }): readonly Toleration[] {
  return (spec?.tolerations ?? []).filter(
    ({ key, operator, value = "", effect }) =>
      (!key || key === taint.key) &&
      (!effect || effect === "NoExecute") &&
      (operator === "Exists" || value === (taint.value ?? "")),
  );
}
