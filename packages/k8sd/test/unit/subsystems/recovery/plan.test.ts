import { describe, expect, test } from "vitest";
import { planSetAddress } from "../../../../src/subsystems/address/plan.ts";
import { planRecover, planRejoin } from "../../../../src/subsystems/recovery/plan.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const ids = { nodeId: "id", clusterId: "c", backup: "/etcd/before-epoch-2-of-n1" };
const recovery = { id: "r", by: "n1", term: 3, index: 10, at: 0 };
const withKubernetes = aBootstrapInput({ kubernetes: true });
const agentOnly = aBootstrapInput({ kubernetes: false });

describe("a recovery", () => {
  const plan = (input: typeof agentOnly) =>
    planRecover({ ...ids, before: input, after: { ...input, epoch: 2 }, epoch: 2, recovery }, {}, "request");

  test("works on a copy, and replaces the data when the new epoch starts", () => {
    const kinds = plan(agentOnly).steps.map(({ kind }) => kind);
    expect(kinds.slice(0, plan(agentOnly).commit)).toEqual([
      "stop-services",
      "copy-data",
      "replay-log",
      "rebuild-data",
    ]);
    expect(kinds.slice(plan(agentOnly).commit)).toEqual([
      "begin-epoch",
      "put-in-place",
      "start-datastore",
      "record-epoch",
      "resume-member",
    ]);
  });

  test("restarts the services that use the datastore, but not those that run Pods", () => {
    const { steps } = plan(withKubernetes);
    const users = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
    expect(steps[0]).toMatchObject({ kind: "stop-services", args: { services: ["etcd", ...users] } });
    expect(steps.find(({ kind }) => kind === "start-services")).toMatchObject({ args: { services: users } });
  });
});

test("a rejoin cannot be undone after its first step", () => {
  const { steps, commit } = planRejoin({ ...ids, after: { ...agentOnly, epoch: 2 } }, "Yield to epoch 2", "request");
  expect(steps[commit]).toMatchObject({ kind: "yield", title: "Yield to epoch 2" });
  expect(commit).toBe(0);
});

test("only control planes inform the cluster in the plan of an address change", () => {
  const kinds = (after: typeof agentOnly) =>
    planSetAddress({ nodeId: "id", clusterId: "c", before: after, after }, {}, "request").steps.map(({ kind }) => kind);
  const spec = { ...agentOnly.spec, role: "worker" } as const;
  expect(kinds(agentOnly)).toEqual([
    "renew-certificates",
    "restart-services",
    "move-listener",
    "tell-cluster",
    "commit-node",
  ]);
  expect(kinds({ ...agentOnly, spec })).toEqual([
    "renew-certificates",
    "restart-services",
    "move-listener",
    "commit-node",
  ]);
});
