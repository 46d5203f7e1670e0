import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { becomesReady, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { type Known, knownOf } from "../../released/known.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { joins } from "../membership/join/nodes.ts";
import { expectSameNode, openNode } from "./open.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("a cluster of k8sd 0.1, after an upgrade", () => {
  let staged: Staged;
  let network: Network;
  let n1: Host;
  let w1: Host;
  let known: Known;

  beforeAll(async () => {
    staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    known = await knownOf("control-plane-sqlite");
    [n1, w1] = await Promise.all([
      openNode("control-plane-sqlite", { name: "n1", staged, network }),
      openNode("worker", { name: "w1", staged, network }),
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
    await expectSameNode(w1, await knownOf("worker"));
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

  test("accepts a worker with an earlier token", async () => {
    await using w2 = await createNode({ name: "w2", staged, network, flags: [] });
    await joins(w2, "w2", known.joinToken);
    await expectAgreement([n1, w1, w2]);
  });
});
