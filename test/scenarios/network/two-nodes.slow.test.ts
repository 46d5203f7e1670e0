import { afterAll, beforeAll, describe, test } from "vitest";
import { becomesReady, bootstrap } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { isTold } from "./conditions.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("the status of a control plane with a worker", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;
  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    [founder, worker] = await Promise.all([createNode({ staged, network }), createNode({ staged, network })]);
    await bootstrap(founder);
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
    await becomesReady(founder);
    await becomesReady(worker);
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("reports a worker whose firewall drops packets to its Pods", async () => {
    const rule = "FORWARD -d 10.1.1.0/24 -m conntrack --ctstate NEW -j DROP";
    const fault = {
      make: `iptables -I ${rule}`,
      undo: `iptables -D ${rule}`,
      says: ["Pods of w1", "the firewall of w1"],
    };
    await isTold(worker, fault, founder);
  });

  test("reports the destinations that Pods of the worker cannot reach", async () => {
    const rule = "INPUT -s 10.1.0.0/16 -j DROP";
    await isTold(
      worker,
      {
        condition: "NodesReady",
        make: `iptables -I ${rule}; iptables -I FORWARD -s 10.1.1.0/24 -j DROP`,
        undo: `iptables -D ${rule}; iptables -D FORWARD -s 10.1.1.0/24 -j DROP`,
        says: ["on w1: PodNetworkReady: Pods of this node cannot reach"],
      },
      founder,
    );
  });

  test("starts a Pod on a worker whose addresses were all lost with earlier Pods", async () => {
    const lose = `cd /var/lib/cni/networks/k8sd && for i in $(seq 2 254); do
      [ -e 10.1.1.$i ] || { printf '%064d\\r\\neth0' $i > 10.1.1.$i; touch -d '1 hour ago' 10.1.1.$i; }
    done`;
    await worker.run("sh", "-c", lose);
    await startPod(founder, "web", "w1");
    await fetches(founder, "web", await fieldOf(founder, "pod", "web", ".status.podIP"), "web");
  });
});
