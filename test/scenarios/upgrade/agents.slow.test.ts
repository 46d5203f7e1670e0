import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s } from "../../expect-node.ts";
import { hit } from "../../faults/victim.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import type { Staged } from "../../stage.ts";
import { createAgentPair } from "./agent-pair.ts";
import { releaseOf, stageRelease } from "./release-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("an upgrade of a control plane and a worker", () => {
  const stack = new AsyncDisposableStack();
  let staged: Staged;
  let hosts: readonly Host[] = [];
  let n1: Host;
  let w1: Host;

  const releases = () => Promise.all(hosts.map(releaseOf));
  const phase = async (): Promise<string | undefined> => {
    const { stdout } = await k8s(n1, ["upgrade", "status", "--output-format", "json"]);
    return stdout === "" ? undefined : (JSON.parse(stdout) as { phase: string }).phase;
  };

  beforeAll(async () => {
    ({ staged, n1, w1 } = stack.use(await createAgentPair()));
    hosts = [n1, w1];
  });
  afterAll(() => stack.disposeAsync());

  test("changes both nodes, also when k8sd is killed and the power fails", async () => {
    for (const host of hosts) await stageRelease(host, staged.snap, "0.2.0");
    await expect.poll(() => k8s(n1, ["upgrade", "plan"])).toMatchObject({ exitCode: 0 });
    const running = k8s(n1, ["upgrade", "apply", "--no-snapshot"], { timeoutMs: 600_000 });
    await expect.poll(() => releaseOf(n1), { timeout: 120_000, interval: 100 }).toBe("0.2.0");
    await hit(n1, "k8sd");
    await expect.poll(() => releaseOf(w1), { timeout: 240_000, interval: 100 }).toBe("0.2.0");
    await hit(w1, "the power");
    const { exitCode, stdout, stderr } = await running;
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toContain("is complete");
    expect(await releases()).toEqual(["0.2.0", "0.2.0"]);
    for (const host of hosts) await becomesReady(host);
  });

  test("returns to the release before when the new one does not start, also after a power failure", async () => {
    for (const host of hosts) await stageRelease(host, staged.snap, "0.3.0");
    // The daemon of this release never starts.
    await n1.run("rm", "/snap/k8s/0.3.0/bin/k8sd");
    await n1.writeFile("/snap/k8s/0.3.0/bin/k8sd", "#!/bin/sh\nexit 1\n", 0o755);
    await expect.poll(async () => (await k8s(n1, ["upgrade", "plan"])).exitCode, { timeout: 120_000 }).toBe(0);
    const running = k8s(n1, ["upgrade", "apply", "--no-snapshot"], { timeoutMs: 600_000 }).catch(() => undefined);
    await expect.poll(() => releaseOf(n1), { timeout: 120_000, interval: 100 }).toBe("0.3.0");
    await hit(n1, "the power");
    await running;
    await expect.poll(phase, { timeout: 240_000, interval: 1_000 }).toBe("failed");
    expect((await k8s(n1, ["upgrade", "status"])).stdout).toContain(
      "n1: k8sd 0.3.0 does not start. The release before it, 0.2.0, runs again.",
    );
    expect(await releases()).toEqual(["0.2.0", "0.2.0"]);
    for (const host of hosts) await becomesReady(host);
    expect((await n1.run("sh", "-c", "ls /etc/systemd/system | grep upgrade || :")).stdout).toBe("");
  });
});
