import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNodeNetwork } from "../../node.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { startPod } from "../membership/join/pods.ts";
import { createReleaseHost, firstBuildMs, releaseOf, stageEarlierPrograms, stageRelease } from "./release-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const within = { timeout: 300_000, interval: 1_000 };

describe.skipIf(reason !== undefined)("a node that does not get ready with the next Kubernetes", () => {
  let staged: Staged;
  let network: Network;
  let n1: Host;
  let before: readonly string[];

  beforeAll(async () => {
    staged = await stagedForTests();
    const earlier = await stageEarlierPrograms(staged);
    network = await createNodeNetwork(staged);
    n1 = await createReleaseHost({ name: "n1", staged: earlier, network, version: "0.1.0" });
    await bootstrap(n1);
    await becomesReady(n1);
    await startPod(n1, "web", "n1");
    before = await facts();
  }, firstBuildMs);
  afterAll(async () => {
    await n1?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  /** Versions of the API server and of kubelet, and the Pod's container. */
  async function facts(): Promise<readonly string[]> {
    const version = JSON.parse(await kubectl(n1, "get", "--raw", "/version")) as { gitVersion: string };
    return [
      version.gitVersion,
      await kubectl(n1, "get", "node", "n1", "-o", "jsonpath={.status.nodeInfo.kubeletVersion}"),
      await kubectl(n1, "get", "pod", "web", "-o", "jsonpath={.status.containerStatuses[0].containerID}"),
    ];
  }
  const upgrade = async () => {
    await expect.poll(async () => (await k8s(n1, ["upgrade", "plan"])).exitCode, within).toBe(0);
    return k8s(n1, ["upgrade", "apply", "--no-snapshot"], { timeoutMs: 900_000 });
  };

  test("returns to the version before by itself, while its Pod runs", async () => {
    await stageRelease(n1, staged.snap, "0.2.0");
    await n1.run("rm", "/snap/k8s/0.2.0/bin/containerd");
    // The installer asks for the version before it changes anything.
    const broken = '#!/bin/sh\ncase "$*" in *--version*) echo containerd 2.3.8 ;; *) exit 1 ;; esac\n';
    await n1.writeFile("/snap/k8s/0.2.0/bin/containerd", broken, 0o755);
    // Instead of ten minutes.
    await n1.run("systemctl", "set-environment", "K8SD_READY_SECONDS=30");
    const { exitCode, stderr } = await upgrade();
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/n1: the node is not ready with k8sd 0.2.0: .*The release before it, 0.1.0, runs again/s);
    expect(await releaseOf(n1)).toBe("0.1.0");
    await becomesReady(n1);
    await expect.poll(facts, within).toEqual(before);
  });

  test("is upgraded after the reason was mended", async () => {
    await stageRelease(n1, staged.snap, "0.2.0");
    await n1.run("systemctl", "unset-environment", "K8SD_READY_SECONDS");
    const { exitCode, stderr } = await upgrade();
    expect(exitCode, stderr).toBe(0);
    const [apiServer, kubelet, container] = await facts();
    expect(apiServer).not.toBe(before[0]);
    expect([kubelet, container]).toEqual([apiServer, before[2]]);
  });
});
