import type { UpgradeStatus } from "@k8sd/api-types";
import { pino } from "pino";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nodes } from "../../../../src/core/kube/resources.ts";
import type { StoredMember } from "../../../../src/core/ledger/records.ts";
import { createUpgradeRecords } from "../../../../src/core/ledger/upgrade-records.ts";
import type { NodeContext } from "../../../../src/core/node/context.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { createJournal } from "../../../../src/core/node-db/journal.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";
import { storedAsIs } from "../../../../src/core/operations/plan.ts";
import { createRunner } from "../../../../src/core/operations/runner.ts";
import { createUpgradeApi } from "../../../../src/subsystems/upgrade/api.ts";
import { createUpgradeExecutors } from "../../../../src/subsystems/upgrade/executors.ts";
import { leadUpgrade } from "../../../../src/subsystems/upgrade/lead-upgrade.ts";
import { upgradeOperation } from "../../../../src/subsystems/upgrade/plan.ts";
import { upgradeOwnNode } from "../../../../src/subsystems/upgrade/upgrade-own-node.ts";
import { createTestCluster, root, signal, type TestCluster } from "../membership/tokens/support.ts";
import { fakeKubernetes, Machine, releaseOf } from "./machines.ts";

const log = pino({ level: "silent" });
let cluster: TestCluster;
let history: string[];
let kubernetes: ReturnType<typeof fakeKubernetes>;
const controlPlanes = new Map<Machine, ReturnType<typeof openControlPlane>>();
let machines: Record<"n1" | "n2" | "w1", Machine>;
beforeEach(async () => {
  cluster = await createTestCluster();
  history = [];
  kubernetes = fakeKubernetes();
  machines = { n1: new Machine("n1", history), n2: new Machine("n2", history), w1: new Machine("w1", history) };
  const { datastore } = cluster.controlPlane();
  const put = (machine: Machine) => {
    const role = machine.name === "w1" ? "worker" : "control-plane";
    const record: StoredMember = {
      id: machine.id,
      name: machine.name,
      role,
      state: "active",
      addresses: [],
      k8sdAddress: "",
      publicKeyFingerprint: machine.key,
      incarnation: 1,
      versions: {},
      changedAt: 0,
    };
    return { op: "put", key: `k8sd/members/${machine.id}`, value: JSON.stringify(record) } as const;
  };
  const founder = { op: "delete", range: { key: "k8sd/members/founder" } } as const;
  await datastore.txn({ success: [founder, ...Object.values(machines).map(put)] });
});
afterEach(() => cluster[Symbol.asyncDispose]());

/** The upgrade as one control plane knows it. */
function openControlPlane(machine: Machine) {
  const { datastore, audit } = cluster.controlPlane();
  const connections: NodeContext["connections"] = () => ({
    datastore: async () => datastore,
    kube: () => Promise.reject(new Error("there is no Kubernetes here")),
    renew: () => {},
    [Symbol.asyncDispose]: async () => {},
  });
  const runner = createRunner({ journal: createJournal(openNodeDb(":memory:"), cluster.now), log, now: cluster.now });
  const deps = { connections, runner, audit, now: cluster.now, paths: { snapshots: "/none" } };
  runner.register(upgradeOperation, {
    input: storedAsIs(),
    executors: createUpgradeExecutors({ ...deps, host: { paths: { state: "/none" } } } as never),
  });
  const upgrade = createUpgradeApi({
    ...deps,
    seal: () => Promise.reject(new Error("there is no seal here")),
    member: () => ({ id: machine.id }) as ReturnType<NodeContext["member"]>,
    contact: (id) => cluster.contacts.get(id) ?? "answers",
  });
  const notices = createNotices();
  const leader = leadUpgrade({
    datastore: async () => datastore,
    members: upgrade.candidates,
    notices,
    log,
    kube: async () => kubernetes.client,
  });
  const apply = (): Promise<UpgradeStatus> =>
    upgrade.apply({ snapshot: false, timeoutMs: 0 }, { caller: root, requestId: crypto.randomUUID() }).result;
  const { plan, status, setPaused, abort, report } = upgrade;
  return { plan, status, setPaused, abort, report, apply, leader, notices };
}

function controlPlane(machine: Machine): ReturnType<typeof openControlPlane> {
  const known = controlPlanes.get(machine) ?? openControlPlane(machine);
  controlPlanes.set(machine, known);
  return known;
}

/** Each machine reports once, and installs its release when it is its turn. */
async function report(): Promise<void> {
  const { report } = controlPlane(machines.n1);
  for (const machine of Object.values(machines)) {
    const turn = upgradeOwnNode({
      releases: machine,
      findProblems: async () => [],
      unready: async () => machine.unready,
      report: (told, abort) => report(told, { key: machine.key }, abort),
      isBusy: () => false,
    });
    await turn.reconcile(signal());
  }
}

/** All control planes that are not silent want to lead all the time, until the upgrade ends or waits for a person. */
async function run(): Promise<UpgradeStatus> {
  const leaders = [machines.n1, machines.n2].filter(({ id }) => !cluster.contacts.has(id)).map(controlPlane);
  let before = "";
  for (let same = 0; ; ) {
    await Promise.all(leaders.map(({ leader }) => leader.reconcile(signal())));
    await report();
    const status = await controlPlane(machines.n1).status(signal());
    const text = JSON.stringify(status);
    same = text === before ? same + 1 : 0;
    before = text;
    if (same === 3 || (status.phase !== "running" && same === 1)) return status;
  }
}

const states = ({ nodes }: UpgradeStatus) => Object.fromEntries(nodes.map(({ name, state }) => [name, state]));

describe("an upgrade", () => {
  test("changes each node once, control planes first", async () => {
    await report();
    expect(await controlPlane(machines.n2).apply()).toMatchObject({ phase: "running", k8sd: "0.5.0" });
    expect(await run()).toMatchObject({ phase: "done" });
    expect(history).toEqual(["n1", "n2", "w1"]);
  });

  test("drains each node for another minor version of Kubernetes, and keeps Pods that nothing would replace", async () => {
    for (const machine of Object.values(machines)) {
      machine.current = releaseOf("0.4.0", "1.36.3");
      machine.next = releaseOf("0.5.0", "1.37.0");
    }
    await report();
    await controlPlane(machines.n1).apply();
    expect(await run()).toMatchObject({ phase: "done" });
    expect(kubernetes.log).toEqual([
      ...["cordon n1", "evict web", "uncordon n1"],
      ...["cordon n2", "evict database", "uncordon n2"],
      ...["cordon w1", "uncordon w1"],
    ]);
  });

  test("leaves a Node cordoned that a person has cordoned", async () => {
    for (const machine of Object.values(machines)) {
      machine.current = releaseOf("0.4.0", "1.36.3");
      machine.next = releaseOf("0.5.0", "1.37.0");
    }
    await kubernetes.client.patch(nodes, { name: "n2" }, { spec: { unschedulable: true } }, { signal: signal() });
    await report();
    await controlPlane(machines.n1).apply();
    expect(await run()).toMatchObject({ phase: "done" });
    expect(kubernetes.log.filter((line) => line.endsWith("n2"))).toEqual(["cordon n2"]);
  });

  test("ends with the node that returns to its old release, and can be repeated", async () => {
    await report();
    machines.n2.failure = "the node is not ready with k8sd 0.5.0";
    await controlPlane(machines.n1).apply();
    const failed = await run();
    expect(failed).toMatchObject({ phase: "failed", reason: "n2: the node is not ready with k8sd 0.5.0" });
    expect(states(failed)).toEqual({ n1: "done", n2: "failed", w1: "waiting" });
    expect(machines.w1.current.k8sd).toBe("0.4.0");
    machines.n2.failure = undefined;
    await controlPlane(machines.n1).apply();
    expect(states(await run())).toEqual({ n2: "done", w1: "done" });
  });

  test("stops between two nodes for a pause, also when other control planes are asked", async () => {
    await report();
    const { apply, setPaused, notices } = controlPlane(machines.n1);
    await expect(setPaused(true, root, signal())).rejects.toThrow("none is under way");
    await apply();
    const install = machines.n1.install;
    machines.n1.install = async (release) => {
      await setPaused(true, root, signal());
      await install(release);
    };
    const paused = await run();
    expect(paused.phase).toBe("paused");
    expect(paused).not.toHaveProperty("reason");
    expect(states(paused)).toEqual({ n1: "done", n2: "waiting", w1: "waiting" });
    expect(notices.all()).toMatchObject([{ name: "UpgradeContinues", harmless: true }]);
    // A restart of k8sd forgets everything but the ledger.
    controlPlanes.clear();
    expect(await run()).toEqual(paused);
    await expect(controlPlane(machines.n2).apply()).rejects.toThrow("another one is under way");
    await controlPlane(machines.n2).setPaused(false, root, signal());
    expect(await run()).toMatchObject({ phase: "done" });
    expect(history).toEqual(["n1", "n2", "w1"]);
    expect(controlPlane(machines.n1).notices.all()).toEqual([]);
  });

  test("returns the Pods of a drained node in a pause, and can be ended there", async () => {
    for (const machine of Object.values(machines)) {
      machine.current = releaseOf("0.4.0", "1.36.3");
      machine.next = releaseOf("0.5.0", "1.37.0");
    }
    await report();
    const { apply, leader, setPaused, abort } = controlPlane(machines.n1);
    await apply();
    await leader.reconcile(signal());
    expect(states(await setPaused(true, root, signal()))).toMatchObject({ n1: "waiting" });
    expect(await run()).toMatchObject({ phase: "paused" });
    expect(kubernetes.log).toEqual(["uncordon n1"]);
    expect(await abort(root, signal())).toMatchObject({ phase: "aborted" });
    expect(history).toEqual([]);
  });

  test("is complete when it is paused in the turn of the last node", async () => {
    await report();
    const { apply, setPaused } = controlPlane(machines.n1);
    await apply();
    const install = machines.w1.install;
    machines.w1.install = async (release) => {
      await setPaused(true, root, signal());
      await install(release);
    };
    expect(await run()).toMatchObject({ phase: "done" });
  });

  test("waits while a node is not ready or silent", async () => {
    await report();
    const { apply, abort } = controlPlane(machines.n1);
    await apply();
    machines.w1.unready = "NodeReady: kubelet is stopped";
    await report();
    expect(await run()).toMatchObject({ phase: "running", reason: "w1 is not ready: NodeReady: kubelet is stopped" });
    expect(history).toEqual([]);
    machines.w1.unready = "";
    cluster.contacts.set(machines.n2.id, { silentSince: "10:00" });
    expect(await run()).toMatchObject({ reason: "n2 has been silent since 10:00" });
    expect(states(await abort(root, signal()))).toEqual({ n1: "waiting", n2: "waiting", w1: "waiting" });
    cluster.contacts.clear();
    expect(await run()).toMatchObject({ phase: "aborted" });
    expect(history).toEqual([]);
  });

  test("waits for a node on which another release was staged since", async () => {
    await report();
    const { apply } = controlPlane(machines.n1);
    await apply();
    machines.n2.next = releaseOf("0.6.0");
    const { phase, reason } = await run();
    expect([phase, reason]).toEqual([
      "running",
      expect.stringContaining("n2 does not have the release of the upgrade"),
    ]);
    machines.n2.next = releaseOf("0.5.0");
    expect(await run()).toMatchObject({ phase: "done" });
  });

  test("is refused while a release cannot be checked", async () => {
    const { report: tell, apply } = controlPlane(machines.n1);
    await report();
    const turn = upgradeOwnNode({
      releases: machines.w1,
      findProblems: () => Promise.reject(new Error("kubelet.conf is unreadable")),
      unready: async () => "",
      report: (told, abort) => tell(told, { key: machines.w1.key }, abort),
      isBusy: () => false,
    });
    await turn.reconcile(signal());
    await expect(apply()).rejects.toThrow("the release cannot be checked: kubelet.conf is unreadable");
  });

  test("names a node that is silent in its turn, and can be ended without it", async () => {
    await report();
    machines.n1.install = async () => {};
    const { apply, abort, leader, status } = controlPlane(machines.n1);
    await apply();
    for (let round = 0; round < 3; round += 1) await leader.reconcile(signal());
    cluster.contacts.set(machines.n1.id, { silentSince: "10:00" });
    // A control plane always reaches itself.
    const { leader: other, abort: end } = controlPlane(machines.n2);
    await other.reconcile(signal());
    expect((await status(signal())).reason).toBe(
      "n1 has been silent since 10:00, in the middle of its installation: start it, or run 'k8s remove-node n1'",
    );
    expect(states(await abort(root, signal()))).toMatchObject({ n1: "installing" });
    expect(states(await end(root, signal()))).toMatchObject({ n1: "failed", n2: "waiting" });
  });

  test("gives a drained node no turn while another one has failed", async () => {
    for (const machine of Object.values(machines)) {
      machine.current = releaseOf("0.4.0", "1.36.3");
      machine.next = releaseOf("0.5.0", "1.37.0");
    }
    await report();
    const { apply, leader } = controlPlane(machines.n1);
    await apply();
    await leader.reconcile(signal());
    cluster.contacts.set(machines.n2.id, { silentSince: "10:00" });
    expect(await run()).toMatchObject({ phase: "running", reason: "n2 has been silent since 10:00" });
    expect(history).toEqual([]);
    cluster.contacts.clear();
    expect(await run()).toMatchObject({ phase: "done" });
  });

  test("is refused with all reasons before anything changes, and while another one is running", async () => {
    const { apply, plan } = controlPlane(machines.n1);
    machines.w1.next = undefined;
    machines.n2.next = releaseOf("0.7.0");
    await report();
    expect((await plan(signal())).problems).toHaveLength(3);
    await expect(apply()).rejects.toThrow(/nothing was changed:\n- n1 does not have k8sd 0.7.0.*\n- n2 has k8sd 0.4.0/);
    expect(await controlPlane(machines.n1).status(signal())).toEqual({ phase: "none", nodes: [] });
    machines.w1.next = machines.n2.next = releaseOf("0.5.0");
    await report();
    await apply();
    await expect(apply()).rejects.toThrow("another one is under way");
  });

  test("names no snapshot when its beginning was undone, which deletes the snapshot", async () => {
    await report();
    const { apply, status } = controlPlane(machines.n1);
    await apply();
    const { datastore } = cluster.controlPlane();
    const upgrade = await createUpgradeRecords(datastore).change(
      (record) => record && { ...record, snapshot: "/snapshots/first" },
      signal(),
    );
    expect(await status(signal())).toMatchObject({ snapshot: "/snapshots/first" });
    const connections = () => ({ datastore: async () => datastore });
    const { undo } = createUpgradeExecutors({ connections, host: { paths: { state: "/none" } } } as never)[
      "begin-upgrade"
    ];
    await undo?.({} as never, { input: { upgrade }, signal: signal() } as never);
    expect(await status(signal())).toMatchObject({ phase: "aborted" });
    expect(await status(signal())).not.toHaveProperty("snapshot");
  });

  test("takes no report of a stranger", async () => {
    const told = { problems: [], unready: "" };
    const { report: tell } = controlPlane(machines.n1);
    await expect(tell(told, { key: "0".repeat(64) }, signal())).rejects.toThrow("not a member");
    await expect(tell(told, {}, signal())).rejects.toThrow("not a member");
  });
});
