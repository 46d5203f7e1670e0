import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const soon = { timeout: 180_000, interval: 1_000 };
const enabled = "enabled at 10.152.183.10";

describe.skipIf(reason !== undefined)("the cluster's DNS on two nodes", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;
  beforeAll(async () => {
    const staged = await stagedForTests({ images: ["coredns"] });
    network = await createNodeNetwork(staged);
    const node = (name: string) => createNode({ staged, network, name });
    [founder, worker] = await Promise.all([node("n1"), node("w1")]);
    await bootstrap(founder, "cluster-config: { network: { enabled: true }, dns: { enabled: true } }");
    await becomesReady(founder);
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const statusOn = async (host: Host) => /^dns: +(.*)$/m.exec((await k8s(host, ["status"])).stdout)?.[1];
  const coredns = async (path: string) =>
    (
      await kubectl(founder, "-n", "kube-system", "get", "pods", "-l", "k8s-app=coredns", "-o", `jsonpath=${path}`)
    ).trim();
  const resolves = async () => {
    const argv = ["k8s", "kubectl", "exec", "talker", "--", "nslookup", "kubernetes.default.svc.cluster.local"];
    return (await founder.tryRun(argv)).stdout.includes("10.152.183.1\n");
  };

  test("has a server on each, and each node's status tells that it works", async () => {
    const onNodes = async () =>
      (await coredns("{.items[?(@.status.phase=='Running')].spec.nodeName}")).split(" ").sort();
    await expect.poll(onNodes, soon).toEqual(["n1", "w1"]);
    await expect.poll(() => statusOn(founder), soon).toBe(enabled);
    await expect.poll(() => statusOn(worker), soon).toBe(enabled);
  });

  test("continues for the Pods of a node when the other one dies", async () => {
    await startPod(founder, "talker", "n1", "sleep", "3600");
    await expect.poll(resolves, soon).toBe(true);
    await worker.cutPower();
    const answers: boolean[] = [];
    for (let count = 0; count < 20; count++) {
      answers.push(await resolves());
      await sleep(500);
    }
    expect(answers.filter((answer) => !answer)).toEqual([]);
  });

  test("has one server again after the other node was removed, and lets the last one be drained", async () => {
    const { exitCode, stderr } = await k8s(founder, ["remove-node", "w1", "--force"]);
    expect(exitCode, stderr).toBe(0);
    await expect.poll(() => coredns("{.items[*].spec.nodeName}"), soon).toBe("n1");
    const drain = ["k8s", "kubectl", "drain", "n1", "--ignore-daemonsets", "--force", "--timeout=60s"];
    await expect.poll(async () => (await founder.tryRun(drain)).exitCode, soon).toBe(0);
  });
});
