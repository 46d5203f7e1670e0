import { describe, expect, test } from "vitest";
import type { Node, Pod } from "../../../../src/core/kube/resources.ts";
import { sharedMounts } from "../../../../src/subsystems/failover/fence/kill-pods.ts";
import { outOfService } from "../../../../src/subsystems/failover/fence/marks.ts";
import { fencedAfterMs } from "../../../../src/subsystems/failover/fence/permit.ts";
import { isReplaceable, leavesFencedNode } from "../../../../src/subsystems/failover/movable-pods.ts";
import { type Case, type Facts, graceMs, planFailover } from "../../../../src/subsystems/failover/plan.ts";

const ready = (status: string) => ({
  conditions: [
    { type: "Ready", status },
    { type: "PodScheduled", status: "True" },
  ],
});
const aNode = (status: string, annotations = {}, taints: object[] = []) =>
  ({ metadata: { annotations }, spec: { taints }, status: ready(status) }) as Node;
const aPod = (kind: string, spec = {}, status = "False") =>
  ({ metadata: { ownerReferences: [{ kind, controller: true }] }, spec, status: ready(status) }) as unknown as Pod;
const promise = { "k8sd.io/watchdog": "true" };

/** Returns the steps of each run of one control plane. */
function planner(common: Partial<Facts> = {}) {
  let known: Case | undefined;
  const verdict = { id: "w1", name: "w1", evidence: "silent", witnesses: ["n1"] } as const;
  return (now: number, node: Node, pods: Pod[] = []) => {
    const { steps, remember } = planFailover({ level: "stateless", verdict, node, pods, now, ...common }, known);
    known = remember;
    return steps.map(({ kind }) => kind);
  };
}

describe("stateless", () => {
  test("withdraws Pods at once, and replaces them after the grace period", () => {
    const at = planner();
    expect(at(0, aNode("True"), [aPod("ReplicaSet", {}, "True")])).toEqual(["mark-node", "withdraw-pods"]);
    expect(at(graceMs - 1, aNode("Unknown"), [aPod("ReplicaSet")])).toEqual([]);
    expect(at(graceMs, aNode("Unknown", promise), [aPod("ReplicaSet")])).toEqual(["replace-pods"]);
  });

  test("spares a node whose kubelet corrects the mark", () => {
    const at = planner();
    at(0, aNode("Unknown"));
    expect(at(10 * graceMs, aNode("True"), [aPod("ReplicaSet", {}, "True")])).toEqual([]);
    expect(at(10 * graceMs + 1, aNode("Unknown"), [aPod("ReplicaSet")])).toEqual([]);
  });

  test.each(["True", "False"])("spares a node without k8sd whose kubelet reports %s", (status) => {
    const at = planner({ verdict: { id: "w1", name: "w1", evidence: "hung", witnesses: [] } });
    expect([0, graceMs].flatMap((now) => at(now, aNode(status), [aPod("ReplicaSet", {}, "True")]))).toEqual([]);
  });

  test("spares a stopped node", () => {
    const at = planner({ level: "fenced" });
    const node = aNode("Unknown", { ...promise, "k8sd.io/stopped": "" });
    expect([0, graceMs].flatMap((now) => at(now, node, [aPod("ReplicaSet")]))).toEqual([]);
  });

  const unreachable = { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute" };
  test.each([
    [true, "ReplicaSet", { tolerations: [{ ...unreachable, tolerationSeconds: 300 }], volumes: [{ emptyDir: {} }] }],
    [true, "ReplicaSet", { tolerations: [{ operator: "Exists", effect: "NoSchedule" }] }],
    [false, "ReplicaSet", { tolerations: [{ ...unreachable, tolerationSeconds: 120 }] }],
    [false, "ReplicaSet", { tolerations: [{ operator: "Exists" }] }],
    [false, "ReplicaSet", { volumes: [{ persistentVolumeClaim: {} }] }],
    [false, "ReplicaSet", { volumes: [{ hostPath: {} }] }],
    [false, "StatefulSet", {}],
    [false, "Job", {}],
    [false, "DaemonSet", {}],
  ])("replaceable is %s for a Pod of a %s with %j", (expected, kind, spec) => {
    expect(isReplaceable(aPod(kind, spec))).toBe(expected);
  });
});

test("leaves the successor of a Pod whose template names the dead node", () => {
  const pod = { ...aPod("ReplicaSet"), status: {} };
  expect([isReplaceable(pod), leavesFencedNode(pod)]).toEqual([false, false]);
});

describe("fenced", () => {
  const noticed = (id: string) => aNode("Unknown", { ...promise, "k8sd.io/fencing": id });

  test("taints a node when one notice has stood for the whole deadline, and then deletes its Pods", () => {
    const at = planner({ level: "fenced" });
    expect(at(0, aNode("Unknown", promise))).toEqual(["begin-fencing"]);
    at(1, noticed("a"));
    at(2, noticed("b"));
    expect(at(fencedAfterMs + 1, noticed("b"), [aPod("StatefulSet")])).toEqual([]);
    expect(at(fencedAfterMs + 2, noticed("b"), [aPod("StatefulSet")])).toEqual(["taint-node"]);
    expect(at(fencedAfterMs + 3, aNode("Unknown", promise, [outOfService]), [aPod("StatefulSet")])).toEqual([
      "delete-pods",
    ]);
  });

  test("never fences a node without a watchdog", () => {
    const at = planner({ level: "fenced" });
    const node = aNode("Unknown", { "k8sd.io/fencing": "a" });
    expect([0, 10 * fencedAfterMs].flatMap((now) => at(now, node, [aPod("StatefulSet")]))).toEqual([]);
  });

  test("leaves a Pod that tolerates the taint", () => {
    expect(
      leavesFencedNode(aPod("StatefulSet", { tolerations: [{ key: outOfService.key, operator: "Exists" }] })),
    ).toBe(false);
  });

  test.each([
    [true, "plugins/kubernetes.io/csi/rbd.csi.ceph.com/1/globalmount"],
    [true, "pods/1/volumes/kubernetes.io~nfs/data"],
    [false, "pods/1/volumes/kubernetes.io~projected/kube-api-access"],
    [true, "pods/1/volume-subpaths/config/web/0"],
  ])("the need for an unmount is %s with the mount %s", (expected, mount) => {
    expect(sharedMounts(["/", `/var/lib/kubelet/${mount}`], "/var/lib/kubelet").length > 0).toBe(expected);
  });
});
