import { expect, test } from "vitest";
import { bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import { createNetwork } from "../../hosts/network.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fieldOf } from "../membership/join/pods.ts";
import { apply, reads, webServer } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config = `
pod-cidr: 10.1.0.0/16,fd01::/108
service-cidr: 10.152.183.0/24,fd98::/108
cluster-config:
  network: { enabled: true }
  load-balancer: { enabled: true, cidrs: [10.77.0.200/32, "fd77::200/128"] }
`;

test.skipIf(reason !== undefined)(
  "another machine reaches a Service at an IPv6 address of the load balancer",
  async () => {
    const staged = await stagedForTests({ images: ["metallb-controller", "metallb-speaker"] });
    await using network = await createNetwork({ ipv6Subnet: "fd77::/64" });
    await using host = await createNode({ staged, network });
    await using visitor = await createHost({ network, name: "visitor", systemd: false });
    await bootstrap(host, config);
    const service = {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "both" },
      spec: {
        type: "LoadBalancer",
        ipFamilyPolicy: "RequireDualStack",
        selector: { app: "web" },
        ports: [{ port: 80 }],
      },
    };
    await apply(host, [...webServer.filter(({ kind }) => kind !== "Service"), service]);
    const addresses = () => fieldOf(host, "service", "both", ".status.loadBalancer.ingress[*].ip");
    await expect.poll(addresses, { timeout: 240_000, interval: 1_000 }).toBe("10.77.0.200 fd77::200");
    await reads(visitor, "http://web.test", "[fd77::200]", "web.test:");
    await reads(visitor, "http://web.test", "10.77.0.200", "web.test:");
  },
);
