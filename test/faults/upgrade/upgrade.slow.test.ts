import { planUpgrade } from "@k8sd/k8sd/subsystems/upgrade/plan.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNodeNetwork } from "../../node.ts";
import { createReleaseHost, releaseOf, stageRelease } from "../../scenarios/upgrade/release-host.ts";
import { stagedForTests } from "../../stage.ts";
import { createFaultPoints, faultEnvironment } from "../points.ts";
import { hit, interrupted, victims } from "../victim.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const file = { id: "", directory: "", store: false, name: "", createdAt: 0, keep: 0 };
const upgrade = { id: "", phase: "running", k8sd: "", drains: false, nodes: [] } as const;
const { steps, commit } = planUpgrade({ ...file, upgrade }, { snapshot: true }, "generated");
const cases = victims.flatMap((victim) => steps.map(({ kind }, step) => ({ kind, step, victim })));

describe.skipIf(reason !== undefined)("the beginning of an upgrade", () => {
  let network: Network;
  let host: Host;
  let snap: string;
  let installed = 1;
  let waiting = "";

  beforeAll(async () => {
    const staged = await stagedForTests();
    snap = staged.snap;
    network = await createNodeNetwork(staged);
    host = await createReleaseHost({
      name: "n1",
      staged,
      network,
      version: "0.1.1",
      flags: ["--agent-only"],
      env: faultEnvironment,
    });
    await bootstrap(host);
    await becomesReady(host);
    expect((await k8s(host, ["snapshot", "key", "--out", "/root/snapshots.key"])).exitCode).toBe(0);
  });
  afterAll(async () => {
    await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const snapshots = async (): Promise<number> => {
    const { stdout } = await host.run("sh", "-c", "ls -A /var/snap/k8s/common/snapshots 2>/dev/null | wc -l");
    return Number(stdout);
  };

  test.each(cases)("happens completely or not at all when $victim fails in $kind", async ({ step, victim }) => {
    const next = `0.1.${installed + 1}`;
    if (waiting !== next) await stageRelease(host, snap, next);
    waiting = next;
    await expect.poll(async () => (await k8s(host, ["upgrade", "plan"])).exitCode, { timeout: 120_000 }).toBe(0);
    const before = await snapshots();
    await interrupted({
      host,
      points: createFaultPoints(host),
      step,
      run: () => k8s(host, ["upgrade", "apply"], { timeoutMs: 600_000 }),
      fault: () => hit(host, victim),
    });
    const outcome = async (): Promise<string | undefined> => {
      const answer = await callDaemon(host, "GET", "/1.0/k8sd/operations").catch(() => undefined);
      return (answer?.metadata as { operations: { state: string }[] } | undefined)?.operations[0]?.state;
    };
    await expect.poll(outcome, { timeout: 240_000, interval: 1_000 }).toMatch(/done|failed|cancelled/);
    if ((await outcome()) !== "done") {
      await becomesReady(host);
      expect(await snapshots()).toBe(before);
      expect(await releaseOf(host)).toBe(`0.1.${installed}`);
      return;
    }
    // Nothing else can begin it.
    expect(step).toBe(commit);
    installed += 1;
    const status = async () => (await k8s(host, ["upgrade", "status"])).stdout;
    await expect.poll(status, { timeout: 240_000, interval: 1_000 }).toContain("is complete");
    expect(await releaseOf(host)).toBe(next);
    expect(await snapshots()).toBe(before + 1);
  });
});
