import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../../expect-agreement.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import { createNetwork, type Network } from "../../../hosts/network.ts";
import type { Host } from "../../../hosts/types.ts";
import { createNode } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { joins, joinToken } from "./nodes.ts";
import { fetches, fieldOf as fieldIn, startPod } from "./pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("a worker in a cluster with SQLite", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;

  beforeAll(async () => {
    network = await createNetwork();
    const staged = await stagedForTests();
    [founder, worker] = await Promise.all([createNode({ staged, network }), createNode({ staged, network })]);
    // As on a machine with Docker whose kernel has loaded nothing for Kubernetes.
    const machine = "iptables -P FORWARD DROP; sysctl -w net.bridge.bridge-nf-call-iptables=0 net.ipv4.ip_forward=0";
    await Promise.all([founder, worker].map((host) => host.run("sh", "-ec", machine)));
    await bootstrap(founder);
    await becomesReady(founder);
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const pod = (name: string, node: string, ...command: string[]) => startPod(founder, name, node, ...command);
  const fieldOf = (kind: string, name: string, path: string) => fieldIn(founder, kind, name, path);

  test("joins with one command, and its Node becomes ready with a role and a Pod range", async () => {
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=120s");
    await expect.poll(() => fieldOf("node", "w1", ".spec.podCIDR"), { timeout: 30_000 }).toBe("10.1.1.0/24");
    const labels = JSON.parse(await fieldOf("node", "w1", ".metadata.labels")) as Record<string, string>;
    expect(labels).toMatchObject({ "node-role.kubernetes.io/worker": "", "k8sd.io/role": "worker" });
    expect(labels).not.toHaveProperty("node-role.kubernetes.io/control-plane");
    const status = await k8s(worker, ["local-node-status", "--output-format", "json"]);
    expect(JSON.parse(status.stdout)).toEqual({ name: "w1", address: worker.address, "cluster-role": "worker" });
  });

  test("connects its Pods with those of the control plane, directly and through a Service", async () => {
    await pod("web", "w1");
    await pod("talker", founder.name, "sleep", "3600");
    await pod("far", "w1", "sleep", "3600");
    await kubectl(founder, "expose", "pod", "web", "--port=80");
    const [web, service] = await Promise.all([
      fieldOf("pod", "web", ".status.podIP"),
      fieldOf("service", "web", ".spec.clusterIP"),
    ]);
    expect(web).toMatch(/^10\.1\.1\./);
    for (const from of ["talker", "far"]) {
      for (const address of [web, service]) await fetches(founder, from, address, "web");
    }
  });

  test("masquerades connections of Pods to other destinations than Pods", async () => {
    await pod("near", founder.name);
    const far = await fieldOf("pod", "far", ".status.podIP");
    /** The address of the worker's Pod as the other side sees it. */
    const seenFrom = async (address: string, port: number): Promise<string | undefined> => {
      await kubectl(founder, "exec", "far", "--", "sh", "-c", `echo | nc -w 5 ${address} ${port}`);
      const { stdout } = await worker.run("conntrack", "-L", "--orig-src", far, "--orig-dst", address);
      return /src=.* src=\S+ dst=(\S+)/.exec(stdout)?.[1];
    };
    expect(await seenFrom(await fieldOf("pod", "near", ".status.podIP"), 80)).toBe(far);
    expect(await seenFrom(founder.address, 6400)).toBe(worker.address);
  });

  test("supports kubectl logs and exec through the control plane", async () => {
    expect(await kubectl(founder, "exec", "far", "--", "hostname")).toBe("far\n");
    await kubectl(founder, "logs", "web");
  });

  test("rejoins after a power failure", async () => {
    await worker.cutPower();
    await worker.boot();
    await expect.poll(async () => (await k8s(worker, ["local-node-status"])).exitCode, { timeout: 60_000 }).toBe(0);
    // The Node stays ready for a while after a failure, so only a new Pod proves that kubelet runs.
    await pod("after", "w1");
    await expectAgreement([founder, worker]);
  });
});
