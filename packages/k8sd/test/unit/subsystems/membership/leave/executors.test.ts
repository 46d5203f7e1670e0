import { pino } from "pino";
import { describe, expect, test } from "vitest";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import type { StepContext } from "../../../../../src/core/operations/plan.ts";
import { createLeaveExecutors, type LeaveDeps } from "../../../../../src/subsystems/membership/leave/executors.ts";
import type { LeaveInput } from "../../../../../src/subsystems/membership/leave/plan.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

/** Leaves a cluster with --force. The cluster returns these states of the membership; the last one is repeated. */
async function leaveByForce(engine: "etcd" | "sqlite", states: string[], announce: LeaveDeps["announce"]) {
  const base = aBootstrapInput({ kubernetes: false });
  const node = { ...base, spec: { ...base.spec, datastore: { ...base.spec.datastore, engine } } };
  const notes: string[] = [];
  let asked = 0;
  const deps = {
    identity: { read: () => ({ id: "id", clusterId: "c", node }) },
    log: pino({ level: "silent" }),
    announce,
    controlPlane: async () => ({
      membership: async () => {
        asked += 1;
        return { state: states.length > 1 ? states.shift() : states[0], incarnation: 1, epoch: 1 };
      },
    }),
  } as unknown as LeaveDeps;
  const context = {
    input: { name: "n1", cluster: "tells" },
    signal: AbortSignal.timeout(240_000),
    progress: ({ note = "" }) => notes.push(note),
  } as unknown as StepContext<LeaveInput, undefined>;
  const step = { kind: "tell-cluster", title: "", args: null } as const;
  await createLeaveExecutors(deps, { voteMs: 1_500 })["tell-cluster"].run(step, context);
  return { notes, asked, states };
}

describe("'leave --force' on a control plane", () => {
  test("keeps etcd running until the cluster has removed its member, without a drain", async () => {
    const orders: unknown[] = [];
    const seen = await leaveByForce("etcd", ["leaving", "leaving", "removed"], async (how) => void orders.push(how));
    expect(orders).toEqual([{ force: true }]);
    expect(seen).toEqual({ notes: [], asked: 3, states: ["removed"] });
  });

  test("continues when the cluster does not remove it, with a warning about the quorum", async () => {
    const { notes } = await leaveByForce("etcd", ["leaving"], async () => {});
    expect(notes).toEqual([expect.stringMatching(/has not removed this node.*no quorum.*'k8s recover'/)]);
  });

  test("does not wait without a connection to the cluster or without an etcd member", async () => {
    const untold = await leaveByForce("etcd", ["leaving"], async () => {
      throw new Error("no quorum");
    });
    expect(untold).toMatchObject({ notes: ["the cluster could not be informed: no quorum"], asked: 0 });
    expect(await leaveByForce("sqlite", ["leaving"], async () => {})).toMatchObject({ notes: [], asked: 0 });
  });
});

test("a node that left takes no problem of the old cluster into the next one", async () => {
  const notices = createNotices();
  notices.set("PodNetworkReady", { reason: "FirewallDrops", message: "Pods cannot reach it." });
  const deps = {
    notices,
    host: { paths: { sealKey: "/nonexistent/seal.key" } },
    identity: { clear: () => {} },
    roster: { replace: () => {} },
    forgetCluster: async () => {},
  } as unknown as LeaveDeps;
  const context = { commit: (write: () => void) => write() } as unknown as StepContext<LeaveInput, undefined>;
  const step = { kind: "forget-cluster", title: "", args: null } as const;
  await createLeaveExecutors(deps)["forget-cluster"].run(step, context);
  expect(notices.all()).toEqual([]);
});
