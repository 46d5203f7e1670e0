import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fieldOf, startPod } from "../membership/join/pods.ts";
import { createCanary, expectEncrypted, filesWith } from "../secrets/canary.ts";
import { auditLog, securityCheck } from "./check.ts";
import { endOf, fillMemory } from "./fill-memory.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config = `
datastore-type: etcd
cluster-config:
  network: { enabled: true }
  annotations: { k8sd/v1alpha/args/kubelet: --read-only-port=10255 }
extra-node-kube-scheduler-args: { --profiling: "true" }
`;
const soon = { timeout: 150_000, interval: 3_000 };

describe.skipIf(reason !== undefined)("a hardened node", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests(), name: "n1" });
    await bootstrap(host, config);
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("limits the process IDs of a Pod, and the memory of all Pods", async () => {
    await startPod(host, "web", "n1");
    const uid = (await fieldOf(host, "pod", "web", ".metadata.uid")).replaceAll("-", "?");
    const read = async (pattern: string) =>
      Number((await host.run("find", "/sys/fs/cgroup/", "-path", pattern, "-exec", "cat", "{}", "+")).stdout);
    const kernel = await host.run("cat", "/proc/sys/kernel/pid_max", "/proc/sys/kernel/threads-max");
    const tasks = Math.min(...kernel.stdout.trim().split("\n").map(Number));
    expect((await read(`*pod${uid}.slice/pids.max`)) / tasks).toBeCloseTo(0.5, 1);
    const limit = (await read("*/kubepods.slice/memory.limit_in_bytes")) || (await read("*/kubepods.slice/memory.max"));
    const capacity = Number.parseInt(await fieldOf(host, "node", "n1", ".status.capacity.memory"), 10) * 1024;
    expect(capacity - limit).toBeGreaterThan(700 * 1024 ** 2);
  });

  test("writes no audit entries while it is idle", async () => {
    expect(await host.readFile(auditLog)).toContain('"name":"web"');
    const entriesOfOneMinute = async () => {
      const before = await host.readFile(auditLog);
      await sleep(62_000);
      return (await host.readFile(auditLog)).slice(before.length);
    };
    // A new node reports its state for a while.
    await expect.poll(entriesOfOneMinute, { timeout: 200_000 }).toBe("");
  });

  test("has no Secret in plain text in the files of its etcd", async () => {
    await createCanary(host, "canary");
    await expectEncrypted(host, "canary");
    expect(await filesWith(host, "/registry/secrets/default/canary")).toContain("/etcd/data/");
  });

  test("passes all scored checks after the printed commands, and still runs Pods", async () => {
    await host.run("chmod", "644", "/etc/kubernetes/admin.conf");
    const { exitCode, failed, fixes } = await securityCheck(host);
    expect([exitCode, ...failed]).toEqual([2, "1.1.13", "1.2.19", "1.2.30", "1.3.7", "1.4.1", "1.4.2"]);
    // The test's images are imported, which AlwaysPullImages rules out. Encryption has its own scenarios.
    const chosen = fixes.filter(({ id }) => !["1.2.11", "1.2.27", "1.2.28"].includes(id));
    for (const command of new Set(chosen.map((fix) => fix.command))) {
      await host.run("sh", "-ec", command.replace(/^sudo /, ""));
    }
    await expect.poll(() => securityCheck(host), soon).toMatchObject({ exitCode: 0, failed: [], notes: [] });
    const left = async () => (await securityCheck(host)).warned.filter((id) => chosen.some((fix) => fix.id === id));
    await expect.poll(left, soon).toEqual([]);
    expect(await securityCheck(host)).toMatchObject({ explained: ["1.1.12", "4.1.1", "4.2.10"], skipped: [] });
    await becomesReady(host);
    const listening = (await host.run("ss", "-ltnH")).stdout.match(/\S+:1025[579]\b/g);
    expect(listening?.sort()).toEqual(["127.0.0.1:10257", "127.0.0.1:10259"]);
    await startPod(host, "confined", "n1");
    expect(await kubectl(host, "exec", "confined", "--", "grep", "Seccomp:", "/proc/1/status")).toMatch(/2$/m);
  });

  test("stops Pods that take all memory", async () => {
    // Test hosts see all memory of the machine, so the reservation has to leave little.
    const capacity = Number.parseInt(await fieldOf(host, "node", "n1", ".status.capacity.memory"), 10);
    await host.run("k8s", "set", `args.kubelet+=--kube-reserved=memory=${capacity - 300 * 1024}Ki`);
    await expect.poll(() => fieldOf(host, "node", "n1", ".status.allocatable.memory"), soon).toBe("200Mi");
    await fillMemory(host, "burst", "burst");
    await expect.poll(() => endOf(host, "burst"), soon).toMatch(/OOMKilled|Evicted/);
    await fillMemory(host, "leak", "leak");
    await expect.poll(() => endOf(host, "leak"), soon).not.toBe("");
    expect([await endOf(host, "leak"), await endOf(host, "web")]).toEqual(["Evicted", ""]);
  });

  test("deletes its audit log when it leaves", async () => {
    expect(await k8s(host, ["leave", "--force"])).toMatchObject({ exitCode: 0 });
    expect((await host.run("find", "/var/snap/k8s/common/", "-name", "*audit*")).stdout).toBe("");
  });
});
