import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { becomesReady, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { type Known, knownOf, releases } from "../../released/known.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { apply, webServer } from "../features/visitor.ts";
import { ledgerSet } from "../features/workloads.ts";
import { joins } from "../membership/join/nodes.ts";
import { expectSameNode, openNode } from "./open.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

async function expectImportedImage(host: Host): Promise<void> {
  const ctr = ["/snap/k8s/current/bin/ctr", "-a", "/run/containerd/containerd.sock", "-n", "k8s.io"] as const;
  const images = async () => (await host.run(...ctr, "image", "list", "--quiet")).stdout;
  await expect.poll(images, { interval: 1_000 }).toContain("localhost/released/kept:1\n");
}

describe.skipIf(reason !== undefined).for(releases)("a cluster of %s, after an upgrade", (release) => {
  const hasFeatures = release === "e00997b8";
  let staged: Staged;
  let network: Network;
  let n1: Host;
  let w1: Host;
  let known: Known;

  beforeAll(async () => {
    staged = await stagedForTests({
      images: hasFeatures ? ["coredns", "metrics-server", "local-path-provisioner", "busybox"] : [],
    });
    network = await createNodeNetwork(staged);
    known = await knownOf(release, "control-plane-sqlite");
    [n1, w1] = await Promise.all([
      openNode(release, "control-plane-sqlite", { name: "n1", staged, network }),
      openNode(release, "worker", { name: "w1", staged, network }),
    ]);
    await Promise.all([n1, w1].map((host) => becomesReady(host, "180s")));
  });
  afterAll(async () => {
    await Promise.all([n1, w1].map((host) => host?.[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
  });

  test("keeps its members, configuration, tokens and operations", async () => {
    await expectAgreement([n1, w1]);
    await expectSameNode(n1, known);
    await expectSameNode(w1, await knownOf(release, "worker"));
  });

  test("keeps its Kubernetes objects", async () => {
    expect(await kubectl(n1, "get", "configmap", "kept", "-o", "jsonpath={.data.kept}")).toBe("yes");
  });

  test("keeps configured and manually added arguments", async () => {
    const args = (host: Host, service: string) => host.readFile(`/var/snap/k8s/common/args/${service}`);
    expect(await args(n1, "kube-apiserver")).toContain('# kept by hand\n--max-requests-inflight="321"\n');
    expect(await args(n1, "kube-apiserver")).toContain('--event-ttl="2h"\n');
    expect(await args(w1, "kubelet")).toContain('# kept by hand\n--event-burst="77"\n');
  });

  test("has one file for the Pod network, under its present name", async () => {
    for (const host of [n1, w1]) {
      const names = async (): Promise<string> => (await host.run("ls", "/etc/cni/net.d")).stdout;
      await expect.poll(names, { timeout: 60_000 }).toBe("01-k8sd.conflist\n");
    }
  });

  if (hasFeatures) {
    test("runs a Pod with its local storage and DNS", async () => {
      await apply(n1, [...webServer, ledgerSet()]);
      const inPod = async (...argv: string[]) => (await k8s(n1, ["kubectl", "exec", "ledger-0", "--", ...argv])).stdout;
      const within = { timeout: 240_000, interval: 2_000 };
      await expect.poll(() => inPod("cat", "/data/names"), within).toBe("ledger-0\n");
      await expect
        .poll(() => inPod("nslookup", "kubernetes.default.svc.released.example"), within)
        .toContain("10.43.0.1\n");
    });
  }

  test("accepts a worker with an earlier token, and gives it the imported images", async () => {
    await using w2 = await createNode({ name: "w2", staged, network, flags: [] });
    await joins(w2, "w2", known.joinToken);
    await expectAgreement([n1, w1, w2]);
    if (hasFeatures) for (const host of [n1, w1, w2]) await expectImportedImage(host);
  });
});
