import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { startPod } from "../membership/join/pods.ts";
import { startNameServer } from "./name-server.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const serverAddress = "10.152.183.10";
const outside = "192.0.2.7";
/** Longer than the interval at which k8sd compares the objects of a feature. */
const comparedMs = 70_000;
const soon = { timeout: 120_000, interval: 500 };
const objects = "deployments,services,configmaps,serviceaccounts,poddisruptionbudgets,clusterroles,clusterrolebindings";

describe.skipIf(reason !== undefined)("the cluster's DNS", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests({ images: ["coredns"] }), name: "n1" });
    await startNameServer(host, outside);
    const config =
      "cluster-config: {network: {enabled: true}, dns: {enabled: true}, metrics-server: {enabled: false}}\n";
    const { exitCode, stderr } = await k8s(host, ["bootstrap", "--address", host.address, "--file", "-"], {
      stdin: config,
    });
    expect(exitCode, stderr).toBe(0);
    await becomesReady(host);
    await startPod(host, "talker", "n1", "sh", "-c", "trap exit TERM; while :; do sleep 1; done");
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const status = async () => /^dns: +(.*)$/m.exec((await k8s(host, ["status"])).stdout)?.[1];
  const lookup = async (name: string) =>
    (await host.tryRun(["k8s", "kubectl", "exec", "talker", "--", "nslookup", name])).stdout;
  const made = async () =>
    (await kubectl(host, "get", objects, "-A", "-l", "k8sd.io/feature=dns", "-o", "name")).trim().split("\n");
  const versions = () =>
    kubectl(
      host,
      "get",
      objects,
      "-A",
      "-l",
      "k8sd.io/feature=dns",
      "-o",
      "jsonpath={.items[*].metadata.resourceVersion}",
    );

  test("resolves Services and outside names for Pods", async () => {
    await expect.poll(status, soon).toBe(`enabled at ${serverAddress}`);
    await expect.poll(() => lookup("kubernetes.default.svc.cluster.local"), soon).toContain("10.152.183.1\n");
    expect(await lookup("www.example.com")).toContain(outside);
    expect(await kubectl(host, "exec", "talker", "--", "cat", "/etc/resolv.conf")).toContain(
      `nameserver ${serverAddress}`,
    );
  });

  test("is not written again while nothing changes", async () => {
    const before = await versions();
    await sleep(comparedMs);
    expect(await versions()).toBe(before);
  });

  test("follows a new name server of the machine", async () => {
    await kubectl(
      host,
      "-n",
      "kube-system",
      "wait",
      "deployment/coredns",
      "--for=condition=Available",
      "--timeout=60s",
    );
    await host.writeFile("/etc/resolv.conf", "nameserver 127.0.0.53\n");
    await expect.poll(() => lookup("new.example.com"), soon).not.toContain(outside);
    await host.writeFile("/etc/resolv.conf", `nameserver ${host.address}\n`);
    await expect.poll(() => lookup("new.example.com"), soon).toContain(outside);
  });

  test("reads zones of a ConfigMap that upgrades keep", async () => {
    const zone = `shop:53 {\n  hosts {\n    ${outside} cart.shop\n  }\n}\n`;
    await kubectl(
      host,
      "-n",
      "kube-system",
      "create",
      "configmap",
      "coredns-custom",
      `--from-literal=a.server=${zone}`,
    );
    // kubelet looks for new files once in a minute.
    await expect.poll(() => lookup("cart.shop"), { timeout: 240_000, interval: 1_000 }).toContain(outside);
    expect(await lookup("kubernetes.default.svc.cluster.local")).toContain("10.152.183.1\n");
  });

  test("goes and returns with the feature, although k8sd and kube-apiserver are killed in between", async () => {
    const change = async (action: "enable" | "disable") => {
      const { exitCode, stderr } = await k8s(host, [action, "dns"]);
      expect(exitCode, stderr).toBe(0);
      await host.run("systemctl", "kill", "--signal=KILL", "k8sd", "k8s-kube-apiserver");
      await waitForDaemon(host);
    };
    for (const action of ["disable", "enable", "disable", "enable", "disable"] as const) await change(action);
    await becomesReady(host);
    await expect.poll(() => made().catch(String), soon).toEqual([""]);
    expect(await status()).toBe("disabled");
    await change("enable");
    // kubelet waits up to two minutes before it tries again what failed without the API server.
    await expect.poll(status, { timeout: 300_000, interval: 1_000 }).toBe(`enabled at ${serverAddress}`);
    await expect.poll(() => lookup("kubernetes.default.svc.cluster.local"), soon).toContain("10.152.183.1\n");
    expect(await made()).toHaveLength(7);
  });
});
