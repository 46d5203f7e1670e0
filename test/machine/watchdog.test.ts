import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../expect-node.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import type { Host } from "../hosts/types.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import { eventsOf, placesOf, promiseOf, runsOn, startWorkloads } from "../scenarios/failover/workloads.ts";
import { joins, joinToken } from "../scenarios/membership/join/nodes.ts";
import { stagedForTests } from "../stage.ts";
import type { Machine } from "./machine.ts";
import { prepareMachines } from "./staged-machines.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const slowly = { interval: 2_000, timeout: 300_000 };
const guard = "k8s-k8s-fence";
/** Twice the watchdog's timeout. */
const survivalMs = 24_000;

describe.skipIf(reason !== undefined)("failover=fenced, with the kernel's watchdog on the worker", () => {
  const stack = new AsyncDisposableStack();
  let founder: Host;
  let worker: Machine;
  const read = async (path: string) => (await worker.run("cat", path)).stdout.trim();
  const watchdog = (attribute: string) => read(`/sys/class/watchdog/watchdog0/${attribute}`);
  const wasReset = async () => (await worker.console()).includes("softdog: Initiating system reboot");
  const set = async (setting: string) => expect(await k8s(founder, ["set", setting])).toMatchObject({ exitCode: 0 });

  async function expectUndisturbed(): Promise<void> {
    expect([await wasReset(), await eventsOf(founder, "w1"), await runsOn(worker, "db")]).toEqual([false, [], true]);
    const restarts = await kubectl(founder, "get", "pod", "db-0", "-o", "jsonpath={..restartCount}");
    expect(restarts).toBe("0");
  }

  async function fence(): Promise<void> {
    await set("failover=fenced");
    await expect.poll(() => promiseOf(founder, "w1"), slowly).toBe("true");
    expect(await watchdog("state")).toBe("active");
  }

  beforeAll(async () => {
    const staged = await stagedForTests();
    const network = stack.use(await createNodeNetwork(staged));
    const machines = await prepareMachines(staged, network, new AbortController().signal);
    founder = stack.use(await createNode({ staged, network, name: "n1" }));
    await bootstrap(founder);
    worker = stack.use(await machines.node("w1"));
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await becomesReady(worker);
    await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=110s");
    await startWorkloads(founder, [{ kind: "StatefulSet", name: "db", prefers: "w1" }]);
  });
  afterAll(() => stack.disposeAsync());

  test("loads softdog and starts it", async () => {
    expect(await read("/proc/modules")).not.toContain("softdog");
    await fence();
    expect([await watchdog("identity"), await watchdog("timeout")]).toEqual(["Software Watchdog", "12"]);
  });

  test("a crash of the guard does not reset the machine", async () => {
    await worker.run("systemctl", "kill", "--signal=KILL", guard);
    await sleep(survivalMs);
    expect(await watchdog("state")).toBe("active");
    await expectUndisturbed();
  });

  test("a load of 50 moves nothing", async () => {
    const spin = "for i in $(seq 80); do while :; do :; done & done; wait";
    await worker.run("systemd-run", "--unit=spin", "sh", "-c", spin);
    await expect.poll(async () => Number.parseFloat(await read("/proc/loadavg")), slowly).toBeGreaterThan(50);
    await sleep(2 * survivalMs);
    await worker.run("systemctl", "stop", "spin");
    await expectUndisturbed();
  });

  test("another level stops the watchdog", async () => {
    await set("failover=stateless");
    await expect.poll(() => watchdog("state"), slowly).toBe("inactive");
    await sleep(survivalMs);
    await expectUndisturbed();
  });

  test("resets a partitioned machine whose guard hangs, before its StatefulSet moves", async () => {
    await fence();
    await worker.run("systemctl", "kill", "--signal=STOP", guard);
    const chain = "add table ip cut; add chain ip cut received { type filter hook input priority 0; }";
    await founder.run("nft", `${chain}; add rule ip cut received ip saddr ${worker.address} drop`);
    await expect.poll(wasReset, slowly).toBe(true);
    expect(await runsOn(founder, "db")).toBe(false);
    await expect.poll(() => placesOf(founder), slowly).toEqual({ db: "ready on n1" });
    await expect.poll(() => worker.journal("k8s-kubelet"), slowly).toContain("Waiting until k8s-fence");
    expect(await runsOn(worker, "db")).toBe(false);
  });
});
