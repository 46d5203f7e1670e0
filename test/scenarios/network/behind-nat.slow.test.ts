import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import { createRouter, type Router } from "../../hosts/routers.ts";
import type { Host } from "../../hosts/types.ts";
import { provideWireguard, wireguardLayer } from "../../hosts/wireguard.ts";
import { createNodeNetwork, waitForDaemon } from "../../node.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { etcdConfig, join, joins, joinToken } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { createReleaseHost, releaseOf, stageRelease } from "../upgrade/release-host.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const soon = { timeout: 100_000, interval: 1_000 };
const config = `${etcdConfig}cluster-config: { network: { enabled: true }, metrics-server: { enabled: true } }\n`;

// The tests build on each other.
describe.skipIf(reason !== undefined)("a control plane behind 1:1 NAT and two workers at home", () => {
  const stack = new AsyncDisposableStack();
  let staged: Staged;
  let cloud: Network;
  let router: Router;
  let n1: Host;
  let n2: Host;
  let w1: Host;
  let w2: Host;
  /** Each node has a Pod with the node's name. */
  const pods: Record<string, string> = {};

  async function create(name: string, network: Network): Promise<Host> {
    const usrLayers = [await wireguardLayer()];
    const host = stack.use(await createReleaseHost({ name, staged, network, usrLayers, version: "0.1.0" }));
    await provideWireguard(host);
    return host;
  }

  beforeAll(async () => {
    staged = await stagedForTests({ images: ["metrics-server"] });
    const network = async (name: string, ipv4Subnet: string) =>
      stack.use(await createNodeNetwork(staged, { name, ipv4Subnet }));
    const internet = { outside: await network("internet", "203.0.113.0/24"), toolsDir: staged.usrLayers.at(-1) };
    cloud = await network("cloud", "10.77.0.0/24");
    const homes = [await network("home1", "192.168.1.0/24"), await network("home2", "192.168.1.0/24")] as const;
    const publicAddresses = { "10.77.0.1": "203.0.113.11", "10.77.0.2": "203.0.113.12" };
    await createRouter(cloud, { ...internet, address: "203.0.113.10", publicAddresses });
    router = await createRouter(homes[0], { ...internet, address: "203.0.113.20" });
    await createRouter(homes[1], { ...internet, address: "203.0.113.30" });
    [n1, w1, w2] = await Promise.all([create("n1", cloud), create("w1", homes[0]), create("w2", homes[1])]);
    await bootstrap(n1, `${config}public-address: 203.0.113.11\n`);
  });
  afterAll(() => stack.disposeAsync());

  const pod = (name: string): string => pods[name] ?? "";
  const curl = async (from: Host, url: string, ...argv: string[]): Promise<string> =>
    (await from.tryRun(["curl", "-sSk", "--noproxy", "*", "--max-time", "2", ...argv, url])).stdout;
  const reaches = (from: Host, name: string) =>
    expect
      .poll(() => curl(from, `http://${pod(name)}/cgi-bin/hostname`), { ...soon, interval: 200, message: name })
      .toContain(name);
  const tryKubectl = async (...argv: string[]): Promise<string> =>
    (await n1.tryRun(["timeout", "15", "k8s", "kubectl", ...argv])).stdout;
  const inPod = (name: string, script: string) => tryKubectl("exec", name, "--", "sh", "-c", script);
  const start = async (name: string) => {
    await startPod(n1, name, name, "sh", "-c", "echo started; exec httpd -f -p 80 -h /www");
    pods[name] = await fieldOf(n1, "pod", name, ".status.podIP");
  };

  async function timed(what: string, work: () => Promise<unknown>): Promise<void> {
    const began = performance.now();
    await work();
    console.log(`${what}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
  }

  async function servesKubectl(name: string): Promise<void> {
    await expect.poll(() => tryKubectl("logs", name), soon).toContain("started");
    await expect.poll(() => inPod(name, "hostname"), soon).toContain(name);
    const forward = `timeout 20 k8s kubectl port-forward ${name} 8080:80 >/dev/null & pid=$!
      curl -sS --retry 15 --retry-delay 1 --retry-connrefused http://127.0.0.1:8080/cgi-bin/hostname; kill $pid`;
    await expect.poll(async () => (await n1.tryRun(["sh", "-c", forward])).stdout, soon).toContain(name);
  }

  test("the join names --behind-nat, and with it two machines with the same address become nodes", async () => {
    expect(w1.address).toBe(w2.address);
    const token = await joinToken(n1, "--worker");
    const refused = await join(w1, "w1", token);
    expect([refused.exitCode, refused.stderr]).toEqual([1, expect.stringContaining("Join again with --behind-nat")]);
    // A firewall that accepts no connections, as ufw's default.
    const closed = "-A INPUT -i lo -j ACCEPT\n-A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT";
    await w1.run("sh", "-c", `printf '*filter\n:INPUT DROP\n${closed}\nCOMMIT\n' | iptables-restore`);
    await joins(w1, "w1", token, "--behind-nat");
    await joins(w2, "w2", await joinToken(n1, "--worker"), "--behind-nat");
    for (const host of [w1, w2, n1]) await becomesReady(host, "2m");
    expect(await fieldOf(n1, "node", "w2", ".status.addresses[0].address")).toBe("10.1.2.1");
    for (const name of ["n1", "w1", "w2"]) await start(name);
  });

  test("Pods reach each other, Services and the API server", async () => {
    for (const [from, to] of [
      ["n1", "w1"],
      ["w1", "n1"],
      ["w1", "w2"],
      ["w2", "w1"],
    ] as const) {
      await fetches(n1, from, pod(to), to);
    }
    await kubectl(n1, "expose", "pod", "w2", "--port=80", "--type=NodePort");
    await fetches(n1, "w1", await fieldOf(n1, "service", "w2", ".spec.clusterIP"), "w2");
    const port = await fieldOf(n1, "service", "w2", ".spec.ports[0].nodePort");
    await expect.poll(() => curl(w1, `http://203.0.113.11:${port}/cgi-bin/hostname`), soon).toContain("w2");
    // As a Pod with hostNetwork does.
    await expect.poll(() => curl(w1, "https://10.152.183.1/"), soon).toContain("Unauthorized");
    expect(await inPod("w1", "echo | nc -w 5 10.152.183.1 443 >/dev/null && echo open")).toContain("open");
  });

  test("logs, exec and port-forward work", () => servesKubectl("w1"));

  test("metrics-server on a worker measures all nodes", async () => {
    const onWorker = JSON.stringify({ spec: { template: { spec: { nodeName: "w2" } } } });
    await kubectl(n1, "-n", "kube-system", "patch", "deployment", "metrics-server", "-p", onWorker);
    const places = () => tryKubectl("-n", "kube-system", "get", "pods", "-o", "jsonpath={.items[*].spec.nodeName}");
    await expect.poll(places, soon).toBe("w2");
    await expect.poll(async () => (await tryKubectl("top", "nodes")).match(/^\w+ +\d+m /gm)?.length, soon).toBe(3);
  });

  test("policies see the source of relayed packets", async () => {
    const spec = {
      podSelector: { matchLabels: { run: "w2" } },
      ingress: [{ from: [{ podSelector: { matchLabels: { run: "w1" } } }] }],
    };
    const policy = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: "w2" }, spec };
    await n1.writeFile("/tmp/policy.json", JSON.stringify(policy));
    await kubectl(n1, "apply", "-f", "/tmp/policy.json");
    const attempt = `echo | nc -w 2 ${pod("w2")} 80 >/dev/null || echo closed`;
    await expect.poll(() => inPod("n1", attempt), soon).toContain("closed");
    await fetches(n1, "w1", pod("w2"), "w2");
    await kubectl(n1, "delete", "networkpolicy", "w2");
  });

  test("the control plane forwards nothing to other machines of its network", async () => {
    const rules = async () => (await n1.run("nft", "list", "table", "inet", "k8sd-relay")).stdout;
    const dropped = async () => /direction reply accept.*?packets (\d+)/s.exec(await rules())?.[1];
    expect(await dropped()).toBe("0");
    await w1.run("ip", "route", "add", cloud.gateway, "dev", "k8sd-wireguard");
    const [key = "", ...allowed] = (await w1.run("wg", "show", "k8sd-wireguard", "allowed-ips")).stdout
      .trim()
      .split(/\s+/);
    const attempt = async () => {
      await w1.run("wg", "set", "k8sd-wireguard", "peer", key, "allowed-ips", [...allowed, cloud.gateway].join(","));
      await curl(w1, `http://${cloud.gateway}/`);
      return dropped();
    };
    await expect.poll(attempt, soon).not.toBe("0");
    await w1.run("ip", "route", "del", cloud.gateway);
  });

  test("transfers more than fits into a packet", async () => {
    const size = 50_000_000;
    for (const name of ["n1", "w2"]) {
      await inPod(name, `head -c ${size} /dev/zero >/www/large`);
      const format = ["--max-time", "100", "-o", "/dev/null", "-w", "%{size_download} %{speed_download}"];
      const [bytes, speed = 0] = (await curl(w1, `http://${pod(name)}/large`, ...format)).split(" ").map(Number);
      expect(bytes).toBe(size);
      console.log(`throughput between w1 and ${name}: ${Math.round((speed * 8) / 1e6)} Mbit/s`);
    }
  });

  test("a worker reconnects when its router gets another address", async () => {
    await router.changeAddress("203.0.113.21");
    await Promise.all([
      timed("reconnect, from the other worker", () => reaches(w2, "w1")),
      timed("reconnect, logs", () => expect.poll(() => tryKubectl("logs", "w1"), soon).toContain("started")),
    ]);
    expect((await n1.run("wg", "show", "k8sd-wireguard", "endpoints")).stdout).toContain("203.0.113.21:");
    await servesKubectl("w1");
    for (const host of [w1, n1]) await becomesReady(host, "2m");
  });

  test("without UDP, logs, exec and port-forward go through the mesh, and the status says what is missing", async () => {
    await router.blockUdp(true);
    try {
      await timed("logs through the mesh", () =>
        expect.poll(() => tryKubectl("logs", "w1"), soon).toContain("started"),
      );
      await servesKubectl("w1");
      await expect
        .poll(() => statusText(w1), soon)
        .toContain("Let UDP packets pass from this node to port 51871 of n1");
      await expect.poll(() => statusText(n1), soon).toContain("WireGuard does not reach w1");
    } finally {
      await router.blockUdp(false);
    }
    await reaches(w2, "w1");
    await expect.poll(() => statusText(n1), soon).not.toContain("WireGuard");
  });

  test("a worker keeps its address, also over a power cut", async () => {
    expect((await k8s(w1, ["set-address", w1.address])).stderr).toContain("behind NAT");
    await w1.cutPower();
    await w1.boot();
    await waitForDaemon(w1);
    await expect.poll(() => inPod("w1", "hostname"), soon).toContain("w1");
    await expect
      .poll(async () => curl(w2, `http://${await fieldOf(n1, "pod", "w1", ".status.podIP")}/cgi-bin/hostname`), soon)
      .toContain("w1");
    await becomesReady(w1, "2m");
  });

  test("k8s upgrade changes all nodes", async () => {
    const hosts = [n1, w1, w2];
    for (const host of hosts) await stageRelease(host, staged.snap, "0.2.0");
    await expect.poll(() => k8s(n1, ["upgrade", "plan"]), soon).toMatchObject({ exitCode: 0 });
    const { exitCode, stderr } = await k8s(n1, ["upgrade", "apply", "--no-snapshot"], { timeoutMs: 500_000 });
    expect(exitCode, stderr).toBe(0);
    expect(await Promise.all(hosts.map(releaseOf))).toEqual(["0.2.0", "0.2.0", "0.2.0"]);
    await reaches(w1, "w2");
  });

  test("a node without a public address reaches the workers through the control plane", async () => {
    n2 = await create("n2", cloud);
    await joins(n2, "n2", await joinToken(n1, "n2"));
    await reaches(n2, "w2");
    const logs = async () => (await n2.tryRun(["timeout", "15", "k8s", "kubectl", "logs", "w2"])).stdout;
    await expect.poll(logs, soon).toContain("started");
    await expect.poll(() => curl(w1, `https://${n2.address}:10250/`, "--interface", "10.1.1.1"), soon).not.toBe("");
  });

  test("it still does when the cluster encrypts all packets", async () => {
    await expect.poll(() => k8s(n1, ["set", "network.encryption=wireguard"]), soon).toMatchObject({ exitCode: 0 });
    const way = async () => (await n2.run("ip", "route", "get", pod("w2"))).stdout;
    await expect.poll(way, soon).toContain("dev k8sd-wireguard");
    await reaches(n2, "w2");
    await reaches(w1, "w2");
    await n1.run("k8s", "set", "network.encryption=none");
    await expect.poll(way, soon).not.toContain("dev k8sd-wireguard");
    await reaches(n2, "w2");
  });

  test("the workers reach each other through another control plane when the first one dies", async () => {
    await n2.run("k8s", "set-address", "--public-address", "203.0.113.12");
    for (const host of [w1, w2]) {
      const endpoints = async () => (await host.run("wg", "show", "k8sd-wireguard", "endpoints")).stdout;
      await expect.poll(endpoints, soon).toContain("203.0.113.12:51871");
    }
    await n1.partition();
    try {
      await timed("switch to the other control plane", () => reaches(w1, "w2"));
    } finally {
      await n1.heal();
    }
    await becomesReady(n1, "3m");
    await reaches(w1, "w2");
  });

  test("nothing stays on any node after the workers have left", async () => {
    for (const host of [w1, w2]) {
      const { exitCode, stderr } = await k8s(host, ["leave"]);
      expect(exitCode, stderr).toBe(0);
    }
    const state = async (host: Host) =>
      (await host.run("sh", "-c", "ip rule; ip route show table all; nft list tables; wg show all peers")).stdout;
    expect(await state(w1)).not.toMatch(/k8sd|51871|10\.1\./);
    await expect.poll(() => state(n1), soon).not.toMatch(/k8sd-relay|k8sd-wireguard/);
  });
});
