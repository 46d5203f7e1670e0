import { featureImages } from "@k8sd/k8sd/core/components/feature-images.ts";
import { imageDigestsFile } from "@k8sd/k8sd/core/components/image-digests.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { apply, featureMessages, webServer } from "../features/visitor.ts";
import { ledgerSet } from "../features/workloads.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { archiveOf, ctr, imageOf, runs } from "./archives.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("images from an archive", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;
  beforeAll(async () => {
    const staged = await stagedForTests({ images: ["coredns", "local-path-provisioner", "busybox"] });
    network = await createNodeNetwork(staged);
    const node = (name: string) => createNode({ staged, network, name });
    [founder, worker] = await Promise.all([node("n1"), node("w1")]);
    await bootstrap(founder);
    await becomesReady(founder);
  });
  afterAll(async () => {
    for (const host of [worker, founder]) await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("are on the nodes that exist, and on one that joins later", async () => {
    const first = await k8s(founder, ["images", "import", await archiveOf(founder, "1")]);
    expect(first.exitCode, first.stderr).toBe(0);
    expect(first.stdout).toBe(`${imageOf("1")}\n`);
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
    const second = await k8s(founder, ["images", "import", await archiveOf(founder, "2")]);
    expect(second.exitCode, second.stderr).toBe(0);
    expect(second.stderr).toContain("Nodes: 2 imported");
    await runs(founder, "old", imageOf("1"), "w1");
    await runs(founder, "new", imageOf("2"), "w1");
    await runs(founder, "own", imageOf("1"), "n1");
    const { stdout } = await worker.run(...ctr, "list", "--quiet", "name~=registry.test/shop@");
    await runs(founder, "exact", stdout.trim().split("\n")[0] ?? "", "w1");
  });

  test("a file without an image is refused, and a removed archive is deleted on all nodes", async () => {
    const wrong = await k8s(founder, ["images", "import", "/etc/passwd"]);
    expect([wrong.exitCode, wrong.stderr]).toEqual([1, expect.stringContaining("it is not a tar archive")]);
    for (const tag of ["1", "2"]) {
      const { exitCode, stderr } = await k8s(founder, ["images", "remove", `shop-${tag}.tar`]);
      expect(exitCode, stderr).toBe(0);
    }
    for (const host of [founder, worker]) {
      const left = async () => (await host.run("ls", "-A", "/var/snap/k8s/common/images/shared")).stdout;
      await expect.poll(left, { timeout: 60_000 }).toBe("");
      const images = async () => (await host.run(...ctr, "list", "name~=registry.test/shop")).stdout;
      await expect.poll(images).not.toContain("pinned");
      expect(await images()).toContain(imageOf("2"));
    }
  });

  test("serve features that name them by the digests of their registries", async () => {
    const digest = `sha256:${"ab".repeat(32)}`;
    const digests = Object.fromEntries(Object.values(featureImages).map((image) => [image, digest]));
    for (const host of [founder, worker]) {
      await host.writeFile(`/run/manifests/${imageDigestsFile}`, JSON.stringify(digests));
      await host.run("mount", "--bind", "/run/manifests", "/snap/k8s/current/manifests");
      await host.run("systemctl", "restart", "k8sd");
      await waitForDaemon(host);
    }
    expect((await founder.run("k8s", "list-images")).stdout).toContain(`${featureImages.coredns}@${digest}\n`);
    await founder.run("k8s", "enable", "dns", "local-storage");
    await apply(founder, [...webServer, ledgerSet()]);
    const names = async () => (await k8s(founder, ["kubectl", "exec", "ledger-0", "--", "cat", "/data/names"])).stdout;
    await expect.poll(names, { timeout: 240_000, interval: 2_000 }).toBe("ledger-0\n");
    await expect.poll(() => featureMessages(founder, "dns"), { interval: 2_000 }).toEqual(["enabled at 10.152.183.10"]);
    const used = await kubectl(founder, "get", "pods", "-n", "kube-system", "-o", "jsonpath={..spec..image}");
    expect(used).toContain(`${featureImages.coredns}@${digest}`);
    expect(await kubectl(founder, "get", "configmaps", "-A", "-o", "yaml")).toContain(
      `${featureImages.busybox}@${digest}`,
    );
  });
});
