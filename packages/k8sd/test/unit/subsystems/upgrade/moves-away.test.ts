import { expect, test } from "vitest";
import { movesAway } from "../../../../src/subsystems/upgrade/moves-away.ts";

const cordon = {
  key: "node.kubernetes.io/unschedulable",
  effect: "NoSchedule",
  timeAdded: "2026-05-01T10:00:00Z",
} as const;
const pod = (kind: string | undefined, time: string) => ({
  metadata: {
    creationTimestamp: `2026-05-01T${time}Z`,
    ownerReferences:
      kind === undefined ? [] : [{ apiVersion: "apps/v1", kind, name: "owner", uid: "1", controller: true }],
  },
});

test.each([
  ["a Pod of a Deployment", pod("ReplicaSet", "09:00:00"), true],
  ["a Pod without a controller", pod(undefined, "09:00:00"), false],
  ["a Pod of a Job", pod("Job", "09:00:00"), false],
  ["a Pod that came in spite of the cordon", pod("ReplicaSet", "10:00:02"), false],
])("whether an upgrade evicts %s", (_what, given, expected) => {
  expect(movesAway(given, { spec: { taints: [cordon] } })).toBe(expected);
});

test("an upgrade evicts Pods before Kubernetes has added the taint of the cordon", () => {
  expect(movesAway(pod("StatefulSet", "10:00:02"), {})).toBe(true);
});
