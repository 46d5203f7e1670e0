import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { killGroup } from "../../hosts/exec.ts";
import { createHost } from "../../hosts/host.ts";
import { createNetwork, type Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fieldOf } from "../membership/join/pods.ts";
import { apply, featureMessages, leavesNothing, reads, webServer } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config =
  "cluster-config: { network: { enabled: true }, load-balancer: { enabled: true, node-addresses: false } }";

describe.skipIf(reason !== undefined)("the load balancer", () => {
  let network: Network;
  let host: Host;
  let visitor: Host;

  beforeAll(async () => {
    network = await createNetwork();
    const staged = await stagedForTests({ images: ["metallb-controller", "metallb-speaker"] });
    host = await createNode({ staged, network });
    visitor = await createHost({ network, name: "visitor", systemd: false });
    await bootstrap(host, config);
    await apply(host, webServer);
  });
  afterAll(async () => {
    await visitor?.[Symbol.asyncDispose]();
    await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const says = async (text: string): Promise<void> => {
    const message = async () => (await featureMessages(host, "load-balancer"))[0];
    await expect.poll(message, { timeout: 240_000, interval: 1_000 }).toContain(text);
  };
  const address = () => fieldOf(host, "service", "web", ".status.loadBalancer.ingress[0].ip");
  const set = async (...values: string[]): Promise<void> => {
    const { exitCode, stderr } = await k8s(host, ["set", ...values]);
    expect(exitCode, stderr).toBe(0);
  };

  test("says that it has no addresses", async () => {
    await says("not ready: there are no addresses for Services. Set load-balancer.cidrs");
  });

  test("gives a Service an address that another machine reaches, and keeps the visitor's", async () => {
    await set("load-balancer.cidrs=10.77.0.200-10.77.0.209");
    await says("enabled, L2 mode");
    await expect.poll(address, { timeout: 60_000 }).toMatch(/^10\.77\.0\.20\d$/);
    await reads(visitor, "http://web.test", await address(), `web.test: ${visitor.address}`);
  });

  test("says that a node does not have the chosen interface", async () => {
    await set("load-balancer.l2-interfaces=eth7");
    await says("the node of the Service default/web has no interface eth7");
    await set("load-balancer.l2-interfaces=eth0");
    await says("enabled, L2 mode");
    await reads(visitor, "http://web.test", await address(), "web.test:");
  });

  test("tells a router of the addresses", async () => {
    await visitor.writeFile("/tmp/router.pl", await readFile(join(import.meta.dirname, "router.pl")));
    const router = visitor.spawn(["perl", "/tmp/router.pl", "65001"]);
    try {
      const peer = ["bgp-local-asn=65000", `bgp-peer-address=${visitor.address}`, "bgp-peer-asn=65001"];
      const values = ["cidrs=192.0.2.10-192.0.2.19", "l2-mode=false", "bgp-mode=true", ...peer];
      await set(...values.map((value) => `load-balancer.${value}`));
      await says("enabled, BGP mode");
      await expect.poll(address, { timeout: 60_000 }).toMatch(/^192\.0\.2\.1\d$/);
      await reads(visitor, "http://web.test", await address(), `web.test: ${visitor.address}`);
    } finally {
      killGroup(router);
    }
  });

  test("leaves the Services and pools of users when it is disabled, and nothing of its own", async () => {
    const pool = {
      apiVersion: "metallb.io/v1beta1",
      kind: "IPAddressPool",
      metadata: { name: "own", namespace: "metallb-system" },
      spec: { addresses: ["198.51.100.0/28"] },
    };
    await apply(host, [pool]);
    const { exitCode, stderr } = await k8s(host, ["disable", "load-balancer"]);
    expect(exitCode, stderr).toBe(0);
    const workloads = () => kubectl(host, "-n", "metallb-system", "get", "pods,deployments,daemonsets", "-o", "name");
    await expect.poll(workloads, { timeout: 60_000 }).toBe("");
    await kubectl(host, "-n", "metallb-system", "delete", "ipaddresspool", "own");
    await leavesNothing(host, "load-balancer");
    await expect.poll(() => kubectl(host, "get", "crd", "-o", "name"), { timeout: 60_000 }).not.toContain("metallb.io");
    expect(await fieldOf(host, "service", "web", ".spec.type")).toBe("LoadBalancer");
  });
});
