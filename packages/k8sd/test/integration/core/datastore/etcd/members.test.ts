import { openChannel } from "@k8sd/datastore/client/channel.ts";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import { AlarmRequest, AlarmResponse } from "@k8sd/datastore/gen/etcd.ts";
import { alarmAction, alarmType } from "@k8sd/datastore/protocol/enums.ts";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { always } from "../../../../../../datastore/test/support/writes.ts";
import { createMemberCalls } from "../../../../../src/core/datastore/etcd/member-calls.ts";
import { initialCluster } from "../../../../../src/core/datastore/etcd/member-facts.ts";
import type { EtcdMemberList } from "../../../../../src/core/datastore/etcd/member-types.ts";
import { maintainEtcd } from "../../../../../src/subsystems/datastore/defragment-members.ts";
import { createTestCluster, etcdProgram, type TestCluster } from "./cluster.ts";

if (etcdProgram === undefined) {
  process.stderr.write("etcd members: skipped, no etcd in K8SD_TEST_ETCD, the PATH or the components' cache\n");
}

let cluster: TestCluster;
afterEach(() => cluster?.[Symbol.asyncDispose]());

const voters = ({ members }: EtcdMemberList) =>
  members.flatMap(({ name, isLearner }) => (isLearner ? [] : [name])).sort();
const list = () => cluster.members.list(cluster.call({ timeoutMs: 4_000 }));
/** Collects progress notes. */
function notes() {
  const heard: string[] = [];
  return { heard, onProgress: ({ note }: { note: string }) => void heard.push(note) };
}

describe.skipIf(etcdProgram === undefined)("joining etcd", () => {
  beforeEach(async () => {
    cluster = await createTestCluster();
  });

  test("grows from one to three voters", async () => {
    await cluster.join("n2");
    await expect.poll(async () => (await list()).quorum).toMatchObject({ voters: 2, needed: 2, canLose: 0, has: true });
    const third = await cluster.join("n3");
    expect(third).toMatchObject({ name: "n3", isLearner: false });
    await expect.poll(async () => (await list()).quorum).toMatchObject({ voters: 3, healthyVoters: 3, canLose: 1 });
    const seen = await list();
    expect(voters(seen)).toEqual(["n1", "n2", "n3"]);
    expect(seen.members.every(({ started, health }) => started && health.ok)).toBe(true);
    expect(seen.leader).toBeDefined();
  });

  test("is idempotent", async () => {
    const n2 = await cluster.member("n2");
    const ask = () =>
      cluster.members.addLearner({ name: "n2", peerUrls: [n2.peerUrl], fresh: true, ...cluster.call() });
    const [first, again] = await Promise.all([ask(), ask()]);
    expect(again.id).toBe(first.id);
    expect((await ask()).id).toBe(first.id);
    expect(first.isLearner).toBe(true);
    n2.start(initialCluster((await list()).members, n2), "existing");
    await cluster.members.promote(first.id, cluster.call());
    await expect(cluster.members.promote(first.id, cluster.call())).resolves.toMatchObject({ isLearner: false });
    await cluster.members.awaitCaughtUp(first.id, cluster.call());
  });

  test("handles two joins one after the other", async () => {
    const [second, third] = [notes(), notes()];
    await Promise.all([
      cluster.join("n2", { onProgress: second.onProgress }),
      cluster.join("n3", { onProgress: third.onProgress }),
    ]);
    expect(voters(await list())).toEqual(["n1", "n2", "n3"]);
    // The later one sees the other's learner, unless etcd holds up its request until that one votes.
    expect([...second.heard, ...third.heard]).toContainEqual(expect.stringMatching(/joining|cannot add a member/));
  });

  test("resumes a killed learner, and replaces the membership of one that lost its data", async () => {
    const n2 = await cluster.member("n2");
    const ask = (fresh: boolean) =>
      cluster.members.addLearner({ name: "n2", peerUrls: [n2.peerUrl], fresh, ...cluster.call() });
    const { id } = await ask(true);
    const peers = initialCluster((await list()).members, n2);
    n2.start(peers, "existing");
    await cluster.members.awaitCaughtUp(id, cluster.call());
    await n2.kill();
    expect((await ask(false)).id).toBe(id);

    n2.wipe();
    const replaced = await ask(true);
    expect(replaced.id).not.toBe(id);
    n2.start(initialCluster((await list()).members, n2), "existing");
    await cluster.members.awaitCaughtUp(replaced.id, cluster.call());
    await n2.kill();
    n2.start(peers, "existing");
    await expect(cluster.members.promote(replaced.id, cluster.call())).resolves.toMatchObject({ isLearner: false });
    expect(voters(await list())).toEqual(["n1", "n2"]);
  });

  test("asks a voter when a learner refuses to answer", async () => {
    const [n1, n2] = [await cluster.member("n1"), await cluster.member("n2")];
    const add = { name: "n2", peerUrls: [n2.peerUrl], fresh: true };
    const { id } = await cluster.members.addLearner({ ...add, ...cluster.call() });
    n2.start(initialCluster((await list()).members, n2), "existing");
    await cluster.members.awaitCaughtUp(id, cluster.call());
    const endpoints = [n2.clientUrl, n1.clientUrl];
    await using store = createEtcdClient({ endpoints, tls: cluster.tls });
    await store.txn(always({ op: "put", key: "k", value: "v" }));
    await expect(cluster.connect(endpoints).promote(id, cluster.call())).resolves.toMatchObject({ isLearner: false });
  });

  test("removes a learner whose join was abandoned", async () => {
    const [lost, n3] = [await cluster.member("lost"), await cluster.member("n3")];
    await cluster.members.addLearner({ name: "lost", peerUrls: [lost.peerUrl], fresh: true, ...cluster.call() });
    const wanted = { name: "n3", peerUrls: [n3.peerUrl], fresh: true };
    await expect(
      cluster.members.addLearner({ ...wanted, ...cluster.call({ timeoutMs: 1_500 }) }),
    ).rejects.toMatchObject({
      kind: "timeout",
      message: expect.stringContaining(`${lost.peerUrl}) is joining`),
    });
    const isAbandoned = async ({ peerUrls }: { peerUrls: readonly string[] }) => peerUrls.includes(lost.peerUrl);
    await cluster.join("n3", { isAbandoned });
    expect(voters(await list())).toEqual(["n1", "n3"]);
    expect((await list()).members).toHaveLength(2);
  });

  test("adds a removed member again immediately, with a new ID", async () => {
    const n2 = await cluster.member("n2");
    const ask = () =>
      cluster.members.addLearner({ name: "n2", peerUrls: [n2.peerUrl], fresh: true, ...cluster.call() });
    const ids = new Set<bigint>();
    // Within one second etcd generates the same ID again, and refuses it.
    for (let round = 0; round < 2; round += 1) {
      const { id } = await ask();
      ids.add(id);
      await expect(cluster.members.remove({ id }, cluster.call())).resolves.toBe("removed");
    }
    ids.add((await ask()).id);
    expect(ids.size).toBe(3);
  });

  test("keeps a member's ID when its address changes", async () => {
    const [old, now] = [await cluster.member("old"), await cluster.member("now")];
    const { id } = await cluster.members.addLearner({
      name: "n2",
      peerUrls: [old.peerUrl],
      fresh: true,
      ...cluster.call(),
    });
    await cluster.members.setPeerUrls(id, [now.peerUrl], cluster.call());
    await cluster.members.setPeerUrls(id, [now.peerUrl], cluster.call());
    expect((await list()).members.find((member) => member.id === id)?.peerUrls).toEqual([now.peerUrl]);
    await expect(cluster.members.setPeerUrls(7n, [old.peerUrl], cluster.call())).rejects.toMatchObject({
      kind: "not-found",
    });
  });

  test("refuses the address of a running member", async () => {
    const n1 = await cluster.member("n1");
    await expect(
      cluster.members.addLearner({ name: "n9", peerUrls: [n1.peerUrl], fresh: true, ...cluster.call() }),
    ).rejects.toMatchObject({ kind: "conflict", message: expect.stringContaining("member n1 runs there") });
  });
});

describe.skipIf(etcdProgram === undefined)("a cluster of three etcd members", () => {
  beforeEach(async () => {
    cluster = await createTestCluster();
    await cluster.join("n2");
    await cluster.join("n3");
    await expect.poll(async () => (await list()).quorum.healthyVoters, { timeout: 120_000 }).toBe(3);
  });

  test("accepts a fourth member while one is dead, and removes the dead one idempotently", async () => {
    const [n1, n2] = [await cluster.member("n1"), await cluster.member("n2")];
    await n1.kill();
    await expect.poll(async () => (await list()).quorum, { timeout: 120_000 }).toMatchObject({ has: true, canLose: 0 });
    await cluster.join("n4");
    expect((await list()).quorum).toMatchObject({ voters: 4, healthyVoters: 3, has: true });
    await expect(cluster.members.remove({ name: "n1" }, cluster.call())).resolves.toBe("removed");
    await expect(cluster.members.remove({ name: "n1" }, cluster.call())).resolves.toBe("absent");
    await expect(cluster.members.remove({ peerUrl: n1.peerUrl }, cluster.call())).resolves.toBe("absent");
    expect(voters(await list())).toEqual(["n2", "n3", "n4"]);

    // The same machine returns with an empty disk.
    n1.wipe();
    await cluster.join("n1");
    expect(voters(await list())).toEqual(["n1", "n2", "n3", "n4"]);
    expect(await cluster.connect([n1.clientUrl, n2.clientUrl]).list(cluster.call({ timeoutMs: 4_000 }))).toMatchObject({
      quorum: { voters: 4, healthyVoters: 4, canLose: 1 },
    });
  });

  test("transfers the leadership before the leader is removed", async () => {
    const before = await list();
    const leader = before.members.find(({ id }) => id === before.leader);
    const { heard, onProgress } = notes();
    await cluster.members.remove({ id: leader?.id ?? 0n }, cluster.call({ onProgress }));
    const after = await list();
    expect(after.leader).toBeDefined();
    expect(after.leader).not.toBe(leader?.id);
    expect(voters(after)).toHaveLength(2);
    expect(heard[0]).toMatch(/becomes the leader$/);
    expect(heard[1]).toBe(`removing ${leader?.name}`);
    await (await cluster.member(leader?.name ?? "")).ended();
  });

  test("refuses a removal that would cost the quorum, and reports a lost quorum in time", async () => {
    const [n2, n3] = [await cluster.member("n2"), await cluster.member("n3")];
    await n3.kill();
    await expect.poll(async () => (await list()).quorum.healthyVoters, { timeout: 120_000 }).toBe(2);
    await expect(cluster.members.remove({ name: "n2" }, cluster.call())).rejects.toMatchObject({
      kind: "conflict",
      message: expect.stringContaining("then 1 of 2 voting members are healthy and 2 are needed"),
      remedy: expect.stringContaining("--force"),
    });
    expect(voters(await list())).toEqual(["n1", "n2", "n3"]);

    await n2.kill();
    const n4 = await cluster.member("n4");
    const add = { name: "n4", peerUrls: [n4.peerUrl], fresh: true };
    await expect(cluster.members.addLearner({ ...add, ...cluster.call({ timeoutMs: 6_000 }) })).rejects.toMatchObject({
      kind: "timeout",
      message: expect.stringMatching(/^cannot add etcd member n4 within 6 s: .* of 3 voting members are healthy/),
      remedy: expect.stringContaining("k8s recover"),
    });
    // The member list still works.
    const seen = await list();
    expect(voters(seen)).toEqual(["n1", "n2", "n3"]);
    expect(seen.quorum).toMatchObject({ has: false, canLose: 0 });
  });

  test("judges each member by its own alarms", async () => {
    const n1 = await cluster.member("n1");
    const ids = new Map((await list()).members.map(({ name, id }) => [name, id]));
    const channel = openChannel({ endpoints: [n1.clientUrl], tls: cluster.tls });
    onTestFinished(() => channel.close());
    const alarm = (action: number, name: string, kind: number) => {
      const request = { action, memberId: ids.get(name) ?? 0n, alarm: kind };
      return channel.unary("raise", "/etcdserverpb.Maintenance/Alarm", AlarmRequest, AlarmResponse, request);
    };
    await alarm(alarmAction.activate, "n3", alarmType.noSpace);
    expect((await list()).quorum).toMatchObject({ healthyVoters: 3 });
    await alarm(alarmAction.activate, "n3", alarmType.corrupt);
    await expect.poll(async () => (await list()).quorum).toMatchObject({ healthyVoters: 2, has: true });
    await expect(cluster.members.remove({ name: "n3" }, cluster.call())).resolves.toBe("removed");
    expect((await list()).quorum).toMatchObject({ voters: 2, healthyVoters: 2 });

    // etcd keeps the alarms of the removed member, and refuses all reads and writes because of them.
    const endpoints = [n1.clientUrl, (await cluster.member("n2")).clientUrl];
    await using store = createEtcdClient({ endpoints, tls: cluster.tls });
    const write = () => store.txn(always({ op: "put", key: "k", value: "v" }));
    await expect(write()).rejects.toMatchObject({ remedy: expect.stringContaining("etcdctl alarm disarm") });
    const calls = createMemberCalls({ endpoints, tls: cluster.tls });
    onTestFinished(() => calls.close());
    const log = { info: () => {}, warn: () => {} };
    // Only the leader's node acts.
    for (const endpoint of endpoints) await maintainEtcd({ calls, log }, endpoint, AbortSignal.timeout(240_000));
    await write();
  });

  test("allows such a removal with force", async () => {
    await (await cluster.member("n3")).kill();
    await expect.poll(async () => (await list()).quorum.healthyVoters, { timeout: 120_000 }).toBe(2);
    await expect(cluster.members.remove({ name: "n2" }, { ...cluster.call(), force: true })).resolves.toBe("removed");
    await expect.poll(async () => (await list()).quorum.has, { timeout: 120_000 }).toBe(false);
    expect(voters(await list())).toEqual(["n1", "n3"]);
  });
});

describe.skipIf(etcdProgram === undefined)("an etcd with --strict-reconfig-check", () => {
  test("is retried until it accepts members, and the error names an unhealthy member", async () => {
    cluster = await createTestCluster(true);
    await cluster.join("n2");
    await cluster.join("n3");
    expect(voters(await list())).toEqual(["n1", "n2", "n3"]);
    await (await cluster.member("n3")).kill();
    const n4 = await cluster.member("n4");
    const { heard, onProgress } = notes();
    const call = cluster.call({ timeoutMs: 5_000, onProgress });
    const refused = cluster.members.addLearner({ name: "n4", peerUrls: [n4.peerUrl], fresh: true, ...call });
    await expect(refused).rejects.toMatchObject({
      kind: "timeout",
      message: expect.stringMatching(
        /within 5 s: unhealthy cluster \(2 of 3 voting members are healthy; n3: .*ECONNREFUSED/,
      ),
      remedy: expect.stringContaining("k8s remove-node"),
    });
    expect(heard.length).toBeGreaterThan(0);
  });
});

test.skipIf(etcdProgram === undefined)("nobody answers: the list says so within its time", async () => {
  cluster = await createTestCluster();
  const n1 = await cluster.member("n1");
  await expect.poll(async () => voters(await list()), { timeout: 120_000 }).toEqual(["n1"]);
  await n1.kill();
  await expect(cluster.members.list(cluster.call({ timeoutMs: 1_000 }))).rejects.toMatchObject({
    kind: "unavailable",
    remedy: expect.stringContaining("k8s recover"),
  });
});
