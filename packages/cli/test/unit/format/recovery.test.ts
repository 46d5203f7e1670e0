import type { RecoveryPlan } from "@k8sd/api-types";
import { expect, test } from "vitest";
import { recoveryOutput, recoveryPlanText } from "../../../src/format/recovery.ts";

const plan: RecoveryPlan = {
  keeps: "n1",
  epoch: { from: 1, to: 2 },
  members: [
    { name: "n1", address: "10.0.0.1:6400", self: true, log: { term: 3, index: 812 } },
    { name: "node2", address: "10.0.0.2:6400", self: false, problem: "no answer within 5 s" },
    { name: "n3", address: "10.0.0.3:6400", self: false, log: { term: 3, index: 800 } },
  ],
  rejoin: ["node2", "n3"],
  backup: "/var/lib/etcd/before-epoch-2-of-n1",
};

test("the plan lists the control planes, the lost changes, the nodes that rejoin and the backup", () => {
  expect(recoveryPlanText(plan)).toBe(
    `Control planes:
  n1      10.0.0.1:6400   this node, log at index 812, term 3
  node2   10.0.0.2:6400   no answer within 5 s
  n3      10.0.0.3:6400   log at index 800, term 3
The recovery keeps the data of n1 and starts epoch 2 of the cluster (now 1).
Changes that exist only on node2 will be lost.
k8sd will replace the data on node2, n3 with this data when they answer again.
The current data of this node will be kept in /var/lib/etcd/before-epoch-2-of-n1.
`,
  );
});

test("the plan loses no changes when all control planes answer", () => {
  const compared = { ...plan, members: plan.members.filter(({ log }) => log !== undefined), rejoin: ["n3"] };
  expect(recoveryPlanText(compared)).toContain("The data of all control planes was compared.\n");
});

test("the result lists the nodes that have not rejoined", () => {
  expect(recoveryOutput({ epoch: 2, backup: "/b", rejoin: ["n2"] }).plain()).toBe(
    `Recovered the cluster; it is in epoch 2 now.
The old data of this node is in /b.
Waiting for n2. Started nodes rejoin automatically; remove lost nodes with 'k8s remove-node NAME --force'.`,
  );
  expect(recoveryOutput({ epoch: 2, backup: "/b", rejoin: [] }).plain()).not.toContain("remove-node");
});
