import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { webImage } from "../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../expect-node.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import type { Network } from "../hosts/network.ts";
import { createNodeNetwork } from "../node.ts";
import { stagedForTests } from "../stage.ts";
import type { Machine } from "./machine.ts";
import { prepareMachines } from "./staged-machines.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const container = { name: "web", image: webImage, imagePullPolicy: "Never" };
const pod = (name: string, command?: readonly string[]) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, labels: { app: name } },
  spec: { containers: [command === undefined ? container : { ...container, command }] },
});
const service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "web" },
  spec: { selector: { app: "web" }, ports: [{ port: 80 }] },
};
/** `sleep` as the first process of a container ignores SIGTERM. */
const objects = [pod("web"), pod("client", ["sleep", "86400"]), service];

describe.skipIf(reason !== undefined)("machines whose kernel has loaded no module of the network", () => {
  let network: Network;
  let machine: (name: string) => Promise<Machine>;
  let a: Machine;
  let b: Machine;
  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    machine = (await prepareMachines(staged, network, new AbortController().signal)).node;
    a = await machine("a");
  });
  afterAll(async () => {
    await b?.[Symbol.asyncDispose]();
    await a?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const loaded = async () => (await a.run("lsmod")).stdout;
  const page = async (): Promise<string> => {
    const address = await kubectl(a, "get", "service", "web", "-o", "jsonpath={.spec.clusterIP}");
    const request = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 10 ${address} 80`;
    return kubectl(a, "exec", "client", "--", "sh", "-c", request);
  };

  test("a Service answers a Pod on the node of its own Pod", async () => {
    expect(await loaded()).not.toMatch(/br_netfilter|nf_conntrack|overlay/);
    await bootstrap(a);
    await becomesReady(a, "300s");
    expect(await loaded()).toMatch(/br_netfilter/);
    await a.writeFile("/root/objects.yaml", objects.map((each) => stringify(each)).join("---\n"));
    await expect
      .poll(() => k8s(a, ["kubectl", "apply", "-f", "/root/objects.yaml"]), { timeout: 60_000 })
      .toMatchObject({ exitCode: 0 });
    await kubectl(a, "wait", "pod", "--all", "--for=condition=Ready", "--timeout=110s");
    await expect.poll(page, { timeout: 60_000 }).toContain("200 OK");
  });

  test("a node switches off without waiting for Pods that ignore SIGTERM, and is ready after its next start", async () => {
    const before = performance.now();
    await a.powerOff();
    console.log(`off after ${((performance.now() - before) / 1000).toFixed(1)} s`);
    const start = performance.now();
    await a.boot();
    await becomesReady(a, "300s");
    console.log(`ready ${((performance.now() - start) / 1000).toFixed(1)} s after the start`);
    const bootId = (await a.run("cat", "/proc/sys/kernel/random/boot_id")).stdout.trim();
    expect(await kubectl(a, "get", "node", "a", "-o", "jsonpath={.status.nodeInfo.bootID}")).toBe(bootId);
    await expect.poll(page, { timeout: 120_000 }).toContain("200 OK");
    console.log(`the Service answers ${((performance.now() - start) / 1000).toFixed(1)} s after the start`);
    const journal = (await a.run("journalctl", "-b", "-1", "-o", "cat", "--no-pager")).stdout;
    // Containers have 20 s.
    expect(journal).not.toMatch(/\.service: .*timed out/);
    expect((await a.run("journalctl", "-b", "-t", "systemd", "-o", "cat")).stdout).not.toMatch(
      /k8s.*Main process exited/,
    );
  });

  test("Pods run again after a power cut, and keep no addresses from before it", async () => {
    await a.cutPower();
    await a.boot();
    await becomesReady(a, "300s");
    await expect.poll(page, { timeout: 120_000 }).toContain("200 OK");
    const ofPods = "cd /var/lib/cni/networks/k8sd && grep -L k8sd-probe [0-9]*";
    const reserved = async () => (await a.tryRun(["sh", "-c", ofPods])).stdout.trim().split("\n");
    const used = () => kubectl(a, "get", "pods", "-o", "jsonpath={.items[*].status.podIP}");
    const lost = async () => {
      const addresses = (await used()).split(" ");
      return (await reserved()).filter((address) => !addresses.includes(address));
    };
    await expect.poll(lost, { timeout: 120_000 }).toEqual([]);
  });

  test("a node whose clock is behind its certificates says so, and is ready when the clock is set", async () => {
    await a.run("date", "-s", "-400 days");
    await a.run("systemctl", "restart", "k8sd", "k8s-kube-apiserver", "k8s-kubelet");
    await expect.poll(() => statusText(a), { timeout: 110_000, interval: 2_000 }).toContain("Set the clock");
    await a.run("date", "-s", `@${Date.now() / 1000}`);
    await becomesReady(a, "300s");
    await expect.poll(page, { timeout: 120_000 }).toContain("200 OK");
  });

  test("a second machine joins, and comes back after a power cut", async () => {
    b = await machine("b");
    const { stdout: token } = await k8s(a, ["get-join-token", "b", "--worker"]);
    const joined = await k8s(b, ["join-cluster", token.trim()]);
    expect(joined, joined.stderr).toMatchObject({ exitCode: 0 });
    await kubectl(a, "wait", "node/b", "--for=condition=Ready", "--timeout=110s");
    await b.cutPower();
    await kubectl(a, "wait", "node/b", "--for=condition=Ready=Unknown", "--timeout=110s");
    await b.boot();
    await kubectl(a, "wait", "node/b", "--for=condition=Ready", "--timeout=110s");
  });

  test("packets between Pods of both machines are encrypted while the configuration asks for it", async () => {
    const far = pod("far", ["sleep", "86400"]);
    await a.writeFile("/root/far.yaml", stringify({ ...far, spec: { ...far.spec, nodeName: "b" } }));
    await kubectl(a, "apply", "-f", "/root/far.yaml");
    await kubectl(a, "wait", "pod/far", "--for=condition=Ready", "--timeout=110s");
    const address = await kubectl(a, "get", "pod", "web", "-o", "jsonpath={.status.podIP}");
    const request = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 5 ${address} 80`;
    const answer = async () => (await k8s(a, ["kubectl", "exec", "far", "--", "sh", "-c", request])).stdout;
    const way = async () => (await b.run("ip", "route", "get", address)).stdout;
    const set = (value: string) => k8s(a, ["set", `network.encryption=${value}`]);
    const soon = { timeout: 110_000, interval: 1_000 };
    await expect.poll(answer, soon).toContain("200 OK");
    // Each node tells the cluster once that it can encrypt.
    await expect.poll(() => set("wireguard"), soon).toMatchObject({ exitCode: 0 });
    await expect.poll(way, soon).toContain("dev k8sd-wireguard");
    await expect.poll(answer, soon).toContain("200 OK");
    expect((await b.run("wg", "show", "k8sd-wireguard", "latest-handshakes")).stdout).toMatch(/\t[1-9]\d+$/m);
    expect((await set("none")).exitCode).toBe(0);
    await expect.poll(way, soon).not.toContain("k8sd-wireguard");
    await expect.poll(answer, soon).toContain("200 OK");
  });

  test("the last node leaves a clean machine", async () => {
    expect((await k8s(b, ["leave"])).exitCode).toBe(0);
    expect((await k8s(a, ["leave", "--force"])).exitCode).toBe(0);
    expect((await a.run("ip", "-o", "link")).stdout).not.toMatch(/cni0|veth|k8sd-/);
    expect((await a.run("sh", "-c", "ls /etc/modules-load.d /etc/sysctl.d")).stdout).not.toMatch(/k8s/);
  });
});
