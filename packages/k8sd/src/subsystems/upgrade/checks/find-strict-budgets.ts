import type { IPodDisruptionBudget } from "kubernetes-models/policy/v1";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodes, type Observed, type Pod, pods, type Resource } from "../../../core/kube/resources.ts";
import { isOtherMinor, type Obstacle } from "./compare-versions.ts";

type DisruptionBudget = Observed<IPodDisruptionBudget>;

const budgets: Resource<DisruptionBudget> = {
  api: "/apis/policy/v1",
  plural: "poddisruptionbudgets",
  namespaced: true,
};

/** Operators move Pods of other kinds when their Node is cordoned, as Longhorn, CloudNativePG and KubeVirt do. */
const recreated: ReadonlySet<string> = new Set(["ReplicaSet", "StatefulSet", "ReplicationController"]);

/** Nothing but an eviction moves these Pods. */
const needsEviction = ({ metadata }: Pod): boolean =>
  metadata?.ownerReferences?.some(({ controller, kind }) => controller === true && recreated.has(kind)) ?? false;

/**
 * Finds disruption budgets that allow no eviction even while all of their Pods are healthy. The drain of a node would wait for ever.
 */
export function findStrictBudgets(kube: () => Promise<Pick<KubeClient, "list" | "raw">>) {
  async function find(kubernetes: string | undefined, signal: AbortSignal): Promise<readonly string[]> {
    const client = await kube();
    const { gitVersion } = JSON.parse(await client.raw("/version", { signal })) as { readonly gitVersion?: string };
    // Otherwise nodes are not drained.
    if (!isOtherMinor(gitVersion, kubernetes)) return [];
    const schedulable = (await client.list(nodes, { signal })).items.filter(({ spec }) => spec?.unschedulable !== true);
    if (schedulable.length < 2) return [];
    const names: string[] = [];
    for (const { metadata, spec, status } of (await client.list(budgets, { signal })).items) {
      const { expectedPods = 0, desiredHealthy = 0 } = status ?? {};
      if (expectedPods === 0 || expectedPods > desiredHealthy) continue;
      const { name = "", namespace = "" } = metadata ?? {};
      const selected = await client.list(pods, { namespace, labelSelector: selectorText(spec), signal });
      if (selected.items.some(needsEviction)) names.push(`${namespace}/${name}`);
    }
    return names;
  }

  return async (kubernetes: string | undefined, signal: AbortSignal): Promise<readonly Obstacle[]> => {
    // Without an API server, the node is not ready, and that keeps the upgrade from its beginning.
    const names = await find(kubernetes, signal).catch((): readonly string[] => {
      signal.throwIfAborted();
      return [];
    });
    return names.map((name) => ({
      reason: `the disruption budget ${name} allows no eviction, so the nodes of its Pods cannot be drained`,
      remedy: "Add a replica, or change the budget for the time of the upgrade.",
    }));
  };
}

function selectorText({ selector }: NonNullable<DisruptionBudget["spec"]> = {}): string {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  return [
    ...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`),
    ...matchExpressions.map(({ key, operator, values = [] }) => {
      if (operator === "Exists") return key;
      if (operator === "DoesNotExist") return `!${key}`;
      return `${key} ${operator.toLowerCase()} (${values.join(",")})`;
    }),
  ].join(",");
}
