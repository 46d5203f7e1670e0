import { describe, expect, test } from "vitest";
import type { KubeClient } from "../../../../../src/core/kube/kube-client.ts";
import { findStrictBudgets } from "../../../../../src/subsystems/upgrade/checks/find-strict-budgets.ts";

const budget = (name: string, expectedPods: number, desiredHealthy: number) => ({
  metadata: { name, namespace: "shop" },
  spec: {
    selector: { matchLabels: { app: name }, matchExpressions: [{ key: "tier", operator: "In", values: ["a"] }] },
  },
  status: { expectedPods, desiredHealthy },
});
const ownedBy = (kind: string) => ({ metadata: { ownerReferences: [{ kind, name: "owner", controller: true }] } });

const podsOf: Readonly<Record<string, readonly object[]>> = {
  "app=single,tier in (a)": [ownedBy("StatefulSet")],
  "app=agent,tier in (a)": [ownedBy("DaemonSet")],
  "app=storage,tier in (a)": [ownedBy("InstanceManager")],
  "app=bare,tier in (a)": [{ metadata: { name: "bare" } }],
};

function find(to: string, { cordoned = false } = {}) {
  const lists: Readonly<Record<string, readonly object[]>> = {
    nodes: [{ spec: {} }, { spec: cordoned ? { unschedulable: true } : {} }],
    poddisruptionbudgets: [
      budget("web", 3, 2),
      budget("single", 1, 1),
      budget("agent", 2, 2),
      budget("storage", 1, 1),
      budget("bare", 1, 1),
    ],
  };
  const client = {
    raw: async () => '{"gitVersion":"v1.36.3"}',
    list: async ({ plural }: { plural: string }, { labelSelector = "" }) => ({
      items: lists[plural] ?? podsOf[labelSelector],
    }),
  } as unknown as KubeClient;
  return findStrictBudgets(async () => client)(to, AbortSignal.timeout(10_000));
}

describe("disruption budgets before an upgrade", () => {
  test("that never allow the drain of a node are in the way", async () => {
    expect((await find("1.37.3")).map(({ reason }) => reason)).toEqual([
      "the disruption budget shop/single allows no eviction, so the nodes of its Pods cannot be drained",
    ]);
  });

  test("do not matter when no node is drained", async () => {
    expect(await find("1.36.9")).toEqual([]);
    expect(await find("1.37.3", { cordoned: true })).toEqual([]);
  });
});
