import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { apply, featureMessages, reads, webServer } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** MetalLB chooses the node by a hash of its name and the address: w1 for this one. */
const address = "10.77.0.200";
const service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "shop" },
  spec: { type: "LoadBalancer", selector: { app: "web" }, ports: [{ port: 80 }] },
};

describe.skipIf(reason !== undefined)("an address of the load balancer on two nodes", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;
  let visitor: Host;
  beforeAll(async () => {
    const staged = await stagedForTests({ images: ["metallb-controller", "metallb-speaker"] });
    network = await createNodeNetwork(staged);
    const node = (name: string) => createNode({ staged, network, name });
    [founder, worker] = await Promise.all([node("n1"), node("w1")]);
    visitor = await createHost({ network, name: "visitor", systemd: false });
    const loadBalancer = `load-balancer: { enabled: true, cidrs: [${address}/32] }`;
    await bootstrap(founder, `cluster-config: { network: { enabled: true }, ${loadBalancer} }`);
    await becomesReady(founder);
    await apply(founder, [...webServer.filter(({ kind }) => kind !== "Service"), service]);
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
  });
  afterAll(async () => {
    for (const host of [visitor, worker, founder]) await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("moves to the other node within seconds when the power of its node is cut", async () => {
    const message = async () => (await featureMessages(founder, "load-balancer"))[0];
    await expect.poll(message, { timeout: 240_000, interval: 1_000 }).toBe("enabled, L2 mode");
    const announcer = () =>
      kubectl(founder, "get", "servicel2statuses", "-A", "-o", "jsonpath={.items[*].status.node}");
    await expect.poll(announcer, { timeout: 120_000, interval: 1_000 }).toBe("w1");
    await reads(visitor, "http://shop.test", address, "shop.test:");
    await worker.cutPower();
    const began = performance.now();
    await reads(visitor, "http://shop.test", address, "shop.test:");
    console.log(`answered again after ${((performance.now() - began) / 1000).toFixed(0)} s`);
  });
});
