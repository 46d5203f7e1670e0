import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../expect-node.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import type { Network } from "../hosts/network.ts";
import { createNodeNetwork } from "../node.ts";
import { endOf, fillMemory } from "../scenarios/security/fill-memory.ts";
import { stagedForTests } from "../stage.ts";
import type { Machine } from "./machine.ts";
import { prepareMachines } from "./staged-machines.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const units = ["k8sd", "k8s-k8s-datastore", "k8s-kube-apiserver", "k8s-containerd", "k8s-kubelet"];
const fillMs = 480_000;
/** On this kernel, the start of a program alone takes seconds. */
const responseMs = 30_000;

describe.skipIf(reason !== undefined)("a node whose Pod takes all memory", () => {
  let network: Network;
  let machine: Machine;
  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    machine = await (await prepareMachines(staged, network, new AbortController().signal)).node("a");
    await bootstrap(machine);
    await becomesReady(machine, "300s");
  });
  afterAll(async () => {
    await machine?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const processes = async (): Promise<readonly string[]> =>
    (await machine.run("systemctl", "show", "--value", "--property=MainPID", ...units)).stdout.match(/\d+/g) ?? [];

  /** Asks the API and `k8s status` until the Pod has ended. @returns the reason of its end */
  async function keepsResponding(name: string, pace: "leak" | "burst"): Promise<string> {
    const before = await processes();
    await fillMemory(machine, name, pace);
    const deadline = performance.now() + fillMs;
    let end = "";
    while (end === "" && performance.now() < deadline) {
      await sleep(2_000);
      const start = performance.now();
      expect(await kubectl(machine, "get", "--raw", "/readyz")).toBe("ok");
      const status = await k8s(machine, ["status"], { timeoutMs: responseMs });
      expect(status, status.stderr).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/status: +ready/) });
      expect(performance.now() - start).toBeLessThan(responseMs);
      end = await endOf(machine, name);
    }
    expect(await processes()).toEqual(before);
    // The kernel killed nothing because the whole machine was out of memory.
    expect((await machine.run("dmesg")).stdout).not.toContain("global_oom");
    return end;
  }

  test("protects k8sd and the components from the OOM killer", async () => {
    const scores = await machine.run("cat", ...(await processes()).map((pid) => `/proc/${pid}/oom_score_adj`));
    expect(scores.stdout.trim().split("\n")).toEqual(units.map(() => "-999"));
    const limits = await machine.run("cat", `/proc/${(await processes())[0]}/limits`);
    expect(limits.stdout).toMatch(/^Max core file size +0 /m);
  });

  test("evicts a Pod that leaks, while the API and 'k8s status' respond", { timeout: 2 * fillMs }, async () => {
    expect(await keepsResponding("leak", "leak")).toBe("Evicted");
  });

  test("stops a Pod that is faster than kubelet", { timeout: 2 * fillMs }, async () => {
    // kubelet takes no new Pods for five minutes after an eviction, unless it restarts.
    await machine.run("systemctl", "restart", "k8s-kubelet");
    const taints = () => kubectl(machine, "get", "node", "a", "-o", "jsonpath={.spec.taints}");
    await expect.poll(taints, { timeout: 110_000, interval: 2_000 }).toBe("");
    await becomesReady(machine);
    expect(await keepsResponding("burst", "burst")).toMatch(/^(OOMKilled|Evicted)$/);
  });
});
