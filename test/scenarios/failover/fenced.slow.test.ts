import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { addWatchdog, type StandInWatchdog } from "./watchdog.ts";
import { eventsOf, placesOf, promiseOf, runsOn, startWorkloads } from "./workloads.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const slowly = { interval: 2_000, timeout: 240_000 };

describe.skipIf(reason !== undefined)("failover=fenced, with a stand-in for the worker's watchdog", () => {
  const stack = new AsyncDisposableStack();
  let founder: Host;
  let worker: Host;
  let watchdog: StandInWatchdog;
  const taints = () => kubectl(founder, "get", "node", "w1", "-o", "jsonpath={.spec.taints[*].key}");
  const set = async (setting: string) => expect(await k8s(founder, ["set", setting])).toMatchObject({ exitCode: 0 });

  beforeAll(async () => {
    const staged = await stagedForTests();
    const network = stack.use(await createNodeNetwork(staged));
    founder = stack.use(await createNode({ staged, network, name: "n1" }));
    worker = stack.use(await createNode({ staged, network, name: "w1" }));
    watchdog = stack.use(await addWatchdog(worker));
    await bootstrap(founder, "cluster-config: { network: { enabled: true }, metrics-server: { enabled: false } }");
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await becomesReady(worker);
    await startWorkloads(founder, [{ kind: "StatefulSet", name: "db", prefers: "w1" }]);
  });
  afterAll(() => stack.disposeAsync());

  async function moveBack(): Promise<void> {
    await expect.poll(taints, slowly).toBe("");
    await becomesReady(worker);
    await kubectl(founder, "delete", "pod", "db-0");
    await expect.poll(() => placesOf(founder), slowly).toEqual({ db: "ready on w1" });
  }

  test("only a node with a watchdog promises to stop its Pods", async () => {
    await set("failover=fenced");
    await expect.poll(() => promiseOf(founder, "w1"), slowly).toBe("true");
    expect(await watchdog.isRunning()).toBe(true);
    await expect.poll(() => statusText(founder), slowly).toMatch(/has no watchdog: it runs in a container/);
    expect(await promiseOf(founder, "n1")).toBe("");
  });

  test("a partitioned node stops its Pods before they start elsewhere, and returns by itself", async () => {
    expect(await runsOn(worker, "db")).toBe(true);
    // As a CSI driver would mount it.
    const volume = "/var/lib/kubelet/plugins/kubernetes.io/csi/test/1/globalmount";
    await worker.run("sh", "-ec", `mkdir -p ${volume}; mount -t tmpfs volume ${volume}`);
    await worker.partition();
    await expect.poll(() => runsOn(worker, "db"), slowly).toBe(false);
    expect(await runsOn(founder, "db")).toBe(false);
    await expect.poll(() => placesOf(founder), slowly).toEqual({ db: "ready on n1" });
    expect(await runsOn(worker, "db")).toBe(false);
    expect(await worker.readFile("/proc/1/mounts")).not.toContain(volume);
    expect(await statusText(worker)).toContain("kubelet and all Pods are stopped");
    expect(await eventsOf(founder, "w1")).toEqual(expect.arrayContaining(["FencingBegun", "NodeFenced"]));
    await worker.heal();
    await moveBack();
    expect(await eventsOf(founder, "w1")).toContain("NodeReleased");
    expect(watchdog.resets()).toBe(0);
  });

  test("a restart of the guard, and a frozen node that thaws in time, move nothing", async () => {
    const before = await eventsOf(founder, "w1");
    await worker.run("systemctl", "kill", "--signal=KILL", "k8s-k8s-fence");
    await worker.run("sleep", "20");
    await worker.freeze();
    await founder.run("sleep", "5");
    await worker.thaw();
    await becomesReady(worker);
    expect([await placesOf(founder), await eventsOf(founder, "w1"), watchdog.resets()]).toEqual([
      { db: "ready on w1" },
      before,
      0,
    ]);
  });

  test("the watchdog resets a node that stays frozen, whose kubelet then waits for the cluster", async () => {
    await worker.freeze();
    await expect.poll(watchdog.resets, slowly).toBe(1);
    await expect.poll(() => placesOf(founder), slowly).toEqual({ db: "ready on n1" });
    await worker.boot();
    await waitForDaemon(worker);
    await moveBack();
    expect(
      (await worker.run("journalctl", "--unit=k8s-kubelet", "--grep=Waiting until k8s-fence")).stdout.match(/Waiting/g),
    ).toHaveLength(2);
  });

  test("another level stops the watchdog and withdraws the promise", async () => {
    await set("failover=off");
    await expect.poll(watchdog.isRunning, slowly).toBe(false);
    expect([await promiseOf(founder, "w1"), await runsOn(worker, "db")]).toEqual(["", true]);
    await expect.poll(() => statusText(founder), slowly).not.toContain("watchdog");
  });
});
