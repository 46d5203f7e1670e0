import { setTimeout as sleep } from "node:timers/promises";
import type { UpgradeStatus } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s, kubectl } from "../../expect-node.ts";
import { hit } from "../../faults/victim.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { waitForDaemon } from "../../node.ts";
import { findLost, startApiClient } from "./api-client.ts";
import { firstBuildMs, releaseOf } from "./release-host.ts";
import { createUpgradableCluster } from "./upgradable-cluster.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const names: readonly string[] = ["n1", "n2", "n3", "w1", "w2"];
const within = { timeout: 300_000, interval: 1_000 };
const upgradeMs = 2_400_000;

describe.skipIf(reason !== undefined)("an upgrade of Kubernetes on three control planes and two workers", () => {
  const open = new AsyncDisposableStack();
  let hosts: readonly Host[] = [];
  const at = (name: string): Host => {
    const host = hosts[names.indexOf(name)];
    if (host === undefined) throw new Error("the host does not exist");
    return host;
  };
  const controlPlanes = (): readonly Host[] => hosts.slice(0, 3);

  beforeAll(async () => {
    ({ hosts } = open.use(await createUpgradableCluster(names.slice(3))));
  }, firstBuildMs);
  afterAll(() => open.disposeAsync());

  /** The state according to the first control plane that answers. */
  async function readStatus(): Promise<UpgradeStatus | undefined> {
    for (const host of controlPlanes()) {
      const { stdout } = await k8s(host, ["upgrade", "status", "--output-format", "json", "--timeout", "5s"]);
      if (stdout !== "") return JSON.parse(stdout) as UpgradeStatus;
    }
    return undefined;
  }

  const title = "loses no write and keeps the replicas of a Deployment, while k8sd is killed in each node's turn";
  test(title, { timeout: upgradeMs + 300_000 }, async () => {
    await kubectl(at("n1"), "cordon", "w1");
    const [pod = ""] = (
      await kubectl(at("n1"), "get", "pods", "--field-selector=spec.nodeName!=w1", "-o", "name")
    ).split("\n");
    await kubectl(
      at("n1"),
      "patch",
      pod,
      "-p",
      JSON.stringify({ metadata: { finalizers: ["example.com/forgotten"] } }),
    );
    const client = await startApiClient(at("w2"), controlPlanes());
    const begun = performance.now();
    let hasEnded = false;
    const applied = k8s(at("n1"), ["upgrade", "apply", "--no-snapshot"], { timeoutMs: upgradeMs }).finally(() => {
      hasEnded = true;
    });
    const turns = new Map<string, number>();
    while (!hasEnded) {
      for (const { name, state } of (await readStatus())?.nodes ?? []) {
        if (turns.has(`${name} ${state}`)) continue;
        turns.set(`${name} ${state}`, performance.now());
        if (state !== "draining" && state !== "installing") continue;
        // One of the control planes drains the node. Later, the installer stops and starts k8sd there.
        if (state === "installing") {
          await expect.poll(() => releaseOf(at(name)), within).toBe("0.2.0");
          await waitForDaemon(at(name));
        }
        const victims = state === "draining" ? controlPlanes() : [at(name)];
        await Promise.all(victims.map((host) => hit(host, "k8sd")));
      }
      await sleep(1_500);
    }
    const result = await applied;
    expect(result, result.stderr).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("is complete") });
    const minutes = ((performance.now() - begun) / 60_000).toFixed(1);
    expect([...turns.keys()]).toEqual(expect.arrayContaining(names.map((name) => `${name} installing`)));
    expect(await Promise.all(hosts.map(releaseOf))).toEqual(names.map(() => "0.2.0"));
    for (const host of hosts) await becomesReady(host);

    const observed = await client.stop();
    const { written, longestGapMs, leastAvailable } = observed;
    const seconds = names.map((name) => {
      const [from = 0, to = performance.now()] = ["installing", "done"].map((state) => turns.get(`${name} ${state}`));
      return `${name} ${Math.round((to - from) / 1_000)} s`;
    });
    console.log(`installation: ${seconds.join(", ")}`);
    console.log(
      `${minutes} min, ${written.length} writes at most ${longestGapMs} ms apart, ${leastAvailable} replicas`,
    );
    expect(await findLost(at("n1"), observed)).toEqual([]);
    expect(leastAvailable).toBeGreaterThanOrEqual(2);
    // Also when etcd elects another leader on a busy machine.
    expect(longestGapMs).toBeLessThan(30_000);
    await kubectl(at("n1"), "rollout", "status", "deployment/web", "--timeout=110s");
    const nodes = ["get", "nodes", "-o", "jsonpath={range .items[*]}{.status.nodeInfo.kubeletVersion}{' '}{end}"];
    expect(new Set((await kubectl(at("n1"), ...nodes)).trim().split(" ")).size).toBe(1);
    const cordoned = ["get", "nodes", "--field-selector=spec.unschedulable=true", "-o", "name"];
    expect(await kubectl(at("n1"), ...cordoned)).toBe("node/w1\n");
  });
});
