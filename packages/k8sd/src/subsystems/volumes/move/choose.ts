import { AppError } from "@k8sd/lib/app-error.ts";
import { matchesLabels } from "../../../core/kube/label-selector.ts";
import { nodeReadiness } from "../../../core/kube/node-readiness.ts";
import type { Node, Pod } from "../../../core/kube/resources.ts";
import { keyOf } from "../../features/common/list-all.ts";
import type { LocalVolume } from "../local-volume.ts";
import { claimsOf, isOver } from "./pods.ts";

export interface Group {
  readonly volumes: readonly LocalVolume[];
  readonly pods: readonly Pod[];
}

export function findVolume(wanted: string, all: readonly LocalVolume[]): LocalVolume {
  const matching = all.filter(({ name, claim }) => name === wanted || `/${claim}`.endsWith(`/${wanted}`));
  const bound = matching.filter(({ object }) => object.status?.phase === "Bound");
  const [found, other] = bound.length > 0 ? bound : matching;
  if (found !== undefined && other === undefined) return found;
  const why = found ? "several volumes match it" : "it has no volume of local storage";
  throw new AppError(found ? "invalid" : "not-found", `cannot move ${JSON.stringify(wanted)}: ${why}`, {
    remedy: "Give NAMESPACE/NAME as 'k8s volumes' shows it.",
  });
}

/** A Pod needs all its volumes on one node, so they move together. */
export function groupOf(first: LocalVolume, all: readonly LocalVolume[], allPods: readonly Pod[]): Group {
  const bound = all.filter(({ node, object }) => node === first.node && object.status?.phase === "Bound");
  const volumes = new Set([first]);
  const pods = new Set<Pod>();
  for (const volume of volumes) {
    if (!bound.includes(volume)) continue;
    for (const pod of allPods.filter((each) => !isOver(each) && claimsOf(each).includes(volume.claim ?? ""))) {
      pods.add(pod);
      for (const other of bound) if (claimsOf(pod).includes(other.claim ?? "")) volumes.add(other);
    }
  }
  const bare = [...pods].find(({ metadata, spec }) => spec?.nodeName && !metadata?.ownerReferences?.length);
  if (bare !== undefined) {
    throw new AppError("conflict", `cannot move ${first.claim}: nothing would start the Pod ${keyOf(bare)} again`, {
      remedy: "Delete the Pod, and create it again after the move.",
    });
  }
  return { volumes: [...volumes], pods: [...pods] };
}

/** @returns why the Pods cannot run on the node */
export function obstacleOn(node: Node, pods: readonly Pod[]): string | undefined {
  const { name = "", labels = {} } = node.metadata ?? {};
  if (!nodeReadiness(name, node).ok) return "it is not ready";
  if (node.spec?.unschedulable) return "it is cordoned";
  for (const pod of pods) {
    const { nodeSelector = {}, affinity, tolerations = [] } = pod.spec ?? {};
    const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
    const fits = terms.some(
      ({ matchExpressions = [], matchFields = [] }) =>
        matchesLabels({ matchLabels: nodeSelector, matchExpressions }, labels) &&
        matchesLabels({ matchExpressions: matchFields }, { "metadata.name": name }),
    );
    if (!fits) return `the Pod ${keyOf(pod)} selects other nodes`;
    const taint = node.spec?.taints?.find(
      ({ key, value = "", effect }) =>
        effect !== "PreferNoSchedule" &&
        !tolerations.some(
          (each) =>
            (each.key || key) === key &&
            (each.effect || effect) === effect &&
            (each.operator === "Exists" || (each.value ?? "") === value),
        ),
    );
    if (taint !== undefined) return `the Pod ${keyOf(pod)} does not tolerate its taint ${taint.key}`;
  }
  return undefined;
}
