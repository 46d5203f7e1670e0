import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readManifest } from "../../../packaging/upstream/manifest.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNodeNetwork } from "../../node.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { startPod } from "../membership/join/pods.ts";
import { createReleaseHost, firstBuildMs, releaseOf, stageEarlierPrograms, stageRelease } from "./release-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const within = { timeout: 180_000, interval: 1_000 };
const kubeletArgs = "/var/snap/k8s/common/args/kubelet";

describe.skipIf(reason !== undefined)(
  "a control plane and a worker with the minor version of Kubernetes before",
  () => {
    let staged: Staged;
    let earlier: Staged;
    let network: Network;
    let hosts: readonly Host[] = [];
    let n1: Host;
    let w1: Host;
    let containers: string;

    const plan = () => k8s(n1, ["upgrade", "plan"]);
    const releases = () => Promise.all(hosts.map(releaseOf));
    const list = (what: string, path: string) => kubectl(n1, "get", what, "-o", `jsonpath={.items[*].status.${path}}`);
    const kubelets = () => list("nodes", "nodeInfo.kubeletVersion");
    const runningContainers = () => list("pods", "containerStatuses[*].containerID");
    async function versionOf(program: string): Promise<string> {
      const { programs } = await readManifest(join(import.meta.dirname, "../../../packaging/upstream/components.yaml"));
      return `v${programs.find(({ name }) => name === program)?.version}`;
    }

    beforeAll(async () => {
      staged = await stagedForTests();
      earlier = await stageEarlierPrograms(staged);
      network = await createNodeNetwork(staged);
      const create = (name: string) => createReleaseHost({ name, staged: earlier, network, version: "0.1.0" });
      hosts = [await create("n1"), await create("w1")];
      [n1, w1] = hosts as [Host, Host];
      await bootstrap(n1);
      await joins(w1, "w1", await joinToken(n1, "w1", "--worker"));
      for (const host of hosts) await becomesReady(host);
      for (const name of ["n1", "w1"]) await startPod(n1, `web-${name}`, name);
      containers = await runningContainers();
    }, firstBuildMs);
    afterAll(async () => {
      await Promise.all(hosts.map((host) => host[Symbol.asyncDispose]()));
      await network?.[Symbol.asyncDispose]();
    });

    test("do not skip a minor version", async () => {
      await stageRelease(n1, staged.snap, "0.1.9");
      await n1.run("rm", "/snap/k8s/0.1.9/bin/kubelet");
      await n1.writeFile("/snap/k8s/0.1.9/bin/kubelet", "#!/bin/sh\necho Kubernetes v1.99.0\n", 0o755);
      await expect.poll(async () => (await plan()).stderr, within).toContain("to 1.99.0 would skip a minor version");
      expect((await k8s(n1, ["upgrade", "apply"])).stderr).toContain("nothing was changed");
      expect(await releases()).toEqual(["0.1.0", "0.1.0"]);
      await n1.run("rm", "-r", "/snap/k8s/0.1.9");
    });

    test("are upgraded while their Pods run", async () => {
      const before = await versionOf("kubernetes-1.36");
      expect(await kubelets()).toBe(`${before} ${before}`);
      expect((await k8s(n1, ["snapshot", "key", "--out", "/root/snapshots.key"])).exitCode).toBe(0);
      await w1.writeFile(kubeletArgs, `${await w1.readFile(kubeletArgs)}--v="1"\n`);
      for (const host of hosts) await stageRelease(host, staged.snap, "0.2.0");
      await expect.poll(async () => (await plan()).exitCode, within).toBe(0);
      const { exitCode, stdout, stderr } = await k8s(n1, ["upgrade", "apply"], { timeoutMs: 900_000 });
      expect(exitCode, stderr).toBe(0);
      expect(stdout).toMatch(/is complete[\s\S]*The snapshot from before is \/var\/snap\/k8s\/common\/snapshots\//);
      expect(await releases()).toEqual(["0.2.0", "0.2.0"]);
      for (const host of hosts) await becomesReady(host);
      const after = await versionOf("kubernetes");
      expect(await kubelets()).toBe(`${after} ${after}`);
      expect(await runningContainers()).toBe(containers);
    });

    test("do not return together, but the worker can return alone", async () => {
      await stageRelease(w1, earlier.snap, "0.1.0");
      await expect.poll(async () => (await plan()).stderr, within).toContain("an older version may not read its data");
      await w1.run("/snap/k8s/0.1.0/install.sh");
      await becomesReady(w1);
      // The containerd of the earlier release reads the configuration, and takes the containers over.
      const versions = `${await versionOf("kubernetes")} ${await versionOf("kubernetes-1.36")}`;
      await expect.poll(kubelets, within).toBe(versions);
      expect(await runningContainers()).toBe(containers);
      await startPod(n1, "web-later", "w1");
    });
  },
);
