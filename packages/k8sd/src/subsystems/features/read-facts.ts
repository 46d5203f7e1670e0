import type { KubeClient } from "../../core/kube/kube-client.ts";
import { nodeReadiness } from "../../core/kube/node-readiness.ts";
import {
  defaultClassAnnotation,
  type KubeObject,
  type Node,
  nodes,
  storageClasses,
} from "../../core/kube/resources.ts";
import type { FeatureFacts } from "./common/feature.ts";
import { isOurs } from "./common/ownership.ts";

/** Reads from the cluster what the features' objects depend on besides the configuration. */
export async function readFacts(kube: KubeClient, signal: AbortSignal): Promise<Omit<FeatureFacts, "config">> {
  const [machines, classes] = await Promise.all([kube.list(nodes, { signal }), kube.list(storageClasses, { signal })]);
  return { ...countNodes(machines.items), otherDefaultClass: otherDefault(classes.items) };
}

/** Features tolerate the taints of control planes, and those that Kubernetes sets for a time. */
function countNodes(items: readonly Node[]): Pick<FeatureFacts, "nodes" | "readyNodes"> {
  const isTolerated = (key: string): boolean =>
    key.startsWith("node.kubernetes.io/") || key === "node-role.kubernetes.io/control-plane";
  const forPods = items.filter(({ spec }) =>
    (spec?.taints ?? []).every(({ key, effect }) => effect === "PreferNoSchedule" || isTolerated(key)),
  );
  const isOpen = (node: Node): boolean =>
    node.spec?.unschedulable !== true && nodeReadiness(node.metadata?.name ?? "", node).ok;
  return { nodes: forPods.length, readyNodes: forPods.filter(isOpen).length };
}

/** Users who had volumes before keep their default: with two of them, Kubernetes takes the newest. */
function otherDefault(classes: readonly KubeObject[]): string | undefined {
  const other = classes.find(
    (each) => !isOurs(each) && each.metadata?.annotations?.[defaultClassAnnotation] === "true",
  );
  return other?.metadata?.name;
}
