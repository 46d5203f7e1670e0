import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** What flannel writes on a node, with the range that Kubernetes gave to it. */
const conflist = (subnet: string) => ({
  name: "cbr0",
  cniVersion: "0.3.1",
  plugins: [
    {
      type: "bridge",
      bridge: "cni0",
      isDefaultGateway: true,
      hairpinMode: true,
      ipMasq: false,
      ipam: { type: "host-local", ranges: [[{ subnet }]] },
    },
    { type: "portmap", capabilities: { portMappings: true } },
  ],
});

describe.skipIf(reason !== undefined)("a cluster with a network of the user", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;
  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    const node = (name: string) => createNode({ staged, network, name });
    [founder, worker] = await Promise.all([node("n1"), node("w1")]);
    await bootstrap(founder, "cluster-config: { network: { enabled: false } }");
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("connects Pods by the ranges in their Nodes, with Services, and without anything of k8sd's own network", async () => {
    const ranges: Record<string, string> = {};
    for (const name of ["n1", "w1"]) {
      const range = () => fieldOf(founder, "node", name, ".spec.podCIDR").catch(() => "");
      await expect.poll(range, { timeout: 120_000, interval: 500 }).toMatch(/^10\.1\.\d+\.0\/24$/);
      ranges[name] = await range();
    }
    expect(ranges.n1).not.toBe(ranges.w1);
    for (const [host, own, other, via] of [
      [founder, "n1", "w1", worker],
      [worker, "w1", "n1", founder],
    ] as const) {
      await host.run("sh", "-c", "mkdir -p /opt/cni/bin && cp -n /snap/k8s/current/bin/cni/* /opt/cni/bin");
      await host.run("ip", "route", "add", ranges[other] ?? "", "via", via.address);
      await host.writeFile("/etc/cni/net.d/10-flannel.conflist", JSON.stringify(conflist(ranges[own] ?? "")));
    }
    await becomesReady(founder);
    await becomesReady(worker);
    await startPod(founder, "near", "n1");
    await startPod(founder, "far", "w1");
    await fetches(founder, "near", await fieldOf(founder, "pod", "far", ".status.podIP"), "far");
    await kubectl(founder, "expose", "pod", "far", "--port=80");
    await fetches(founder, "near", await fieldOf(founder, "service", "far", ".spec.clusterIP"), "far");
    const rules = (await founder.run("iptables-save")).stdout;
    expect(rules).not.toContain("K8SD-");
    expect((await founder.run("nft", "list", "tables")).stdout).not.toContain("k8sd");
    expect((await founder.run("ls", "/etc/cni/net.d")).stdout.trim()).toBe("10-flannel.conflist");
  });
});
