import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { findTool, type Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { messageOf } from "./conditions.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const soon = { timeout: 240_000, interval: 2_000 };

const config = `
cluster-config: { network: { enabled: true }, metrics-server: { enabled: false } }
pod-cidr: 10.1.0.0/16,fd01::/108
service-cidr: 10.152.183.0/24,fd98::/108
`;

/** Stands in for the network of AWS, Azure or OpenStack, which carries only packets with the addresses of its machines. */
const addressChecks = ["saddr", "daddr"].flatMap((end) => [
  `ip ${end} != 10.77.0.0/24 drop`,
  `ip6 ${end} != { fd77::/64, fe80::/10, ff00::/8, :: } drop`,
]);

/**
 * Stands in for a network card that does not complete the checksums inside a tunnel. With offloads, a TCP header has only the sum
 * of its addresses, protocol and length there, so the rule can recognize the SYN and the RST between two probes.
 */
function brokenCard(probes: readonly string[]): string {
  const bytes = probes.flatMap((address) => address.split(".").map(Number));
  const sum = bytes.reduce((total, byte, at) => total + (at % 2 === 0 ? byte << 8 : byte), 6);
  return `udp dport 8472 @th,528,16 { ${[20, 40].map((length) => (sum + length) % 0xffff).join(", ")} } drop`;
}

describe.skipIf(reason !== undefined)("two nodes on a switch that drops packets with unknown addresses", () => {
  let network: Network;
  let toolsDir: string | undefined;
  let founder: Host;
  let worker: Host;

  async function setSwitch(...rules: string[]): Promise<void> {
    const { program, env } = findTool("nft", toolsDir);
    const chain = `chain checks {\ntype filter hook forward priority 0\n${rules.join("\n")}\n}`;
    const script = `table bridge cloud\ndelete table bridge cloud\ntable bridge cloud {\n${chain}\n}`;
    await network.run("env", ...Object.entries(env).map((pair) => pair.join("=")), program, script);
  }

  beforeAll(async () => {
    const staged = await stagedForTests();
    toolsDir = staged.usrLayers.at(-1);
    network = await createNodeNetwork(staged, { ipv6Subnet: "fd77::/64" });
    await setSwitch(...addressChecks);
    founder = await createNode({ staged, network, name: "n1" });
    worker = await createNode({ staged, network, name: "w1" });
    for (const host of [founder, worker]) await host.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter");
    await bootstrap(founder, config);
    await startPod(founder, "near", "n1");
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const onBoth = <T>(read: (host: Host) => Promise<T>) => Promise.all([founder, worker].map(read));
  const routes = "ip -4 route show proto 107; ip -6 route show proto 107";
  /** The interfaces of each node's routes to the other's Pods. */
  const links = () =>
    onBoth(async (host) => (await host.run("sh", "-c", routes)).stdout.match(/(?<= via \S+ dev )\S+/g)?.join(" "));
  const tunnelled = Array(2).fill("k8sd-vxlan4 k8sd-vxlan6");
  const direct = Array(2).fill("eth0 eth0");
  const annotation = (node: string, name: string) =>
    fieldOf(founder, "node", node, `.metadata.annotations.k8sd\\.io/${name}`);
  const offloads = (link: string) =>
    onBoth(
      async (host) => /tx-checksum-ip-generic: (\w+)/.exec((await host.tryRun(["ethtool", "-k", link])).stdout)?.[1],
    );
  const addressesOf = async (pod: string) => (await fieldOf(founder, "pod", pod, ".status.podIPs[*].ip")).split(" ");
  const says = (condition: string, text: string) =>
    expect
      .poll(() => onBoth((host) => messageOf(host, condition)), soon)
      .toEqual(Array(2).fill(expect.stringContaining(text)));
  const isMet = (condition: string) =>
    expect.poll(() => onBoth((host) => messageOf(host, condition)), soon).toEqual(["", ""]);

  async function setRouting(mode: string): Promise<void> {
    const { exitCode, stderr } = await k8s(founder, ["set", `network.routing=${mode}`]);
    expect(exitCode, stderr).toBe(0);
  }

  async function restartWorker(): Promise<void> {
    await worker.powerOff();
    await worker.boot();
    const bootId = (await worker.run("cat", "/proc/sys/kernel/random/boot_id")).stdout.trim();
    await expect.poll(() => fieldOf(founder, "node", "w1", ".status.nodeInfo.bootID"), soon).toBe(bootId);
    await becomesReady(worker);
    const probe = () => worker.tryRun(["test", "-e", "/run/netns/k8sd-probe-peer"]);
    await expect.poll(probe, soon).toMatchObject({ exitCode: 0 });
  }

  test("switch to the tunnel by themselves, and say so", async () => {
    const began = performance.now();
    await expect.poll(links, soon).toEqual(tunnelled);
    console.log(`tunnels ${((performance.now() - began) / 1_000).toFixed(0)} s after the join`);
    await startPod(founder, "web", "w1");
    for (const address of await addressesOf("web")) await fetches(founder, "near", address, "web");
    for (const address of await addressesOf("near")) await fetches(founder, "web", address, "near");
    await says("PodRouting", "go through a tunnel, because the direct route lost them");
    await isMet("PodNetworkReady");
    expect((await worker.run("nft", "list", "table", "inet", "k8sd-tunnels")).stdout).toContain("udp dport 8472");
  });

  test("carry full packets of a Pod that is older than the tunnel, with offloads", async () => {
    const size = 3_000_000;
    await kubectl(founder, "exec", "near", "--", "sh", "-c", `head -c ${size} /dev/zero >/www/large`);
    for (const address of await addressesOf("near")) {
      const request = `printf 'GET /large HTTP/1.0\\r\\n\\r\\n' | nc -w 20 ${address} 80 | wc -c`;
      expect(Number(await kubectl(founder, "exec", "web", "--", "sh", "-c", request))).toBeGreaterThan(size);
    }
    await expect.poll(() => offloads("k8sd-vxlan4"), soon).toEqual(["on", "on"]);
  });

  test("let a node use a Service whose Pod is on the other one", async () => {
    await kubectl(founder, "expose", "pod", "web", "--port=80");
    const address = await fieldOf(founder, "service", "web", ".spec.clusterIP");
    const argv = ["curl", "-sS", "--max-time", "5", `http://${address}/cgi-bin/hostname`];
    await expect.poll(async () => (await founder.tryRun(argv)).stdout, soon).toContain("web");
  });

  test("keep the tunnel through restarts of k8sd and of a machine", async () => {
    await expect.poll(() => annotation("n1", "tunnels"), soon).not.toContain("wanted");
    await expect.poll(() => annotation("w1", "tunnels"), soon).not.toContain("wanted");
    // Now only the stored choice can lead to a tunnel.
    await setSwitch();
    await founder.run("systemctl", "restart", "k8sd");
    await restartWorker();
    await isMet("PodNetworkReady");
    await expect.poll(links, soon).toEqual(tunnelled);
  });

  test("follow network.routing in both directions", async () => {
    await setSwitch();
    await setRouting("direct");
    await expect.poll(links, soon).toEqual(direct);
    await expect
      .poll(async () => (await onBoth((host) => host.run("ip", "link"))).map(({ stdout }) => stdout).join(""), soon)
      .not.toContain("vxlan");
    await setRouting("tunnel");
    await expect.poll(links, soon).toEqual(tunnelled);
    await isMet("PodRouting");
    for (const address of await addressesOf("web")) await fetches(founder, "near", address, "web");
    await setRouting("auto");
    await expect.poll(links, soon).toEqual(direct);
  });

  test("stay direct while one of them has no Pod network", async () => {
    const rule = "FORWARD -d 10.1.0.0/16 -j DROP";
    await worker.run("sh", "-c", `iptables -t mangle -I ${rule}`);
    await expect.poll(() => annotation("n1", "tunnels"), soon).toContain("wanted");
    await expect.poll(() => messageOf(worker, "PodNetworkReady"), soon).not.toBe("");
    expect([await links(), await annotation("w1", "tunnels")]).toEqual([direct, "{}"]);
    await restartWorker();
    await expect.poll(() => annotation("n1", "tunnels"), soon).toBe("{}");
    expect(await links()).toEqual(direct);
  });

  test("undo a tunnel that does not help, and name its port", async () => {
    await setSwitch(...addressChecks, "udp dport 8472 drop");
    await says("PodNetworkReady", "A tunnel did not help");
    await says("PodNetworkReady", "UDP port 8472");
    await expect.poll(links, soon).toEqual(direct);
  });

  test("try it again, and switch off only the offloads that damage packets", async () => {
    const probes = await Promise.all(
      ["n1", "w1"].map(async (node) => (await annotation(node, "pod-probe")).split(",")),
    );
    await setSwitch(...addressChecks, brokenCard(probes.flat().filter((address) => !address.includes(":"))));
    const logged = () => onBoth(async (host) => (await host.journal("k8sd")).includes("offloads that damage packets"));
    await expect.poll(logged, soon).toEqual([true, true]);
    await isMet("PodNetworkReady");
    expect(await links()).toEqual(tunnelled);
    expect([await offloads("k8sd-vxlan4"), await offloads("k8sd-vxlan6")]).toEqual([
      ["off", "off"],
      ["on", "on"],
    ]);
  });
});
