import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNetwork, type Network } from "../../hosts/network.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host, HostSnapshot } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** The firewall drops forwarded, incoming and outgoing packets, the kernel is not prepared, and the MTU is small. */
const machine = `
sysctl -qw net.ipv4.ip_forward=0 net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0
for family in iptables ip6tables; do
  $family -P FORWARD DROP
  $family -P INPUT DROP
  $family -A INPUT -i lo -j ACCEPT
  $family -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
  $family -A INPUT -p tcp --dport 22 -j ACCEPT
  $family -A FORWARD -j REJECT
  $family -P OUTPUT DROP
  $family -A OUTPUT -o lo -j ACCEPT
  $family -A OUTPUT -o eth0 -j ACCEPT
  $family -A OUTPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
done
iptables-legacy -P FORWARD DROP
ip6tables -A INPUT -i eth0 -p ipv6-icmp -j ACCEPT
ip link set eth0 mtu 1400
# An earlier cluster left its bridge.
ip link add cni0 type bridge
ip addr add 10.244.0.1/24 dev cni0
# Two virtual machines on a bridge of their own.
ip link add br9 type bridge
ip link set br9 up
for name in vm1 vm2; do
  ip netns add $name
  ip link add $name type veth peer name eth0 netns $name
  ip link set $name master br9 up
  ip -n $name addr add 192.0.2.\${name#vm}/24 dev eth0
  ip -n $name link set eth0 up
done
`;
/** Announces the switch as an IPv6 router for half an hour. */
const announceRouter = `
use Socket qw(:all);
open my $file, "<", "/sys/class/net/br0/ifindex" or die $!;
my $index = 0 + <$file>;
socket(my $socket, AF_INET6, SOCK_RAW, 58) or die $!;
setsockopt($socket, IPPROTO_IPV6, 18, pack("i", 255)) or die $!; # hops
my $message = pack("CCnCCnNN", 134, 0, 0, 64, 0, 1800, 0, 0);
send($socket, $message, 0, pack_sockaddr_in6(0, inet_pton(AF_INET6, "ff02::1"), $index)) or die $!;
`;
const withHostPort = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "open" },
  spec: {
    containers: [
      {
        name: "web",
        image: webImage,
        imagePullPolicy: "IfNotPresent",
        ports: [{ containerPort: 80, hostPort: 8080 }],
        // kubelet sends it from the node.
        readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 },
      },
    ],
  },
};
const restartFirewall =
  "iptables -F FORWARD; iptables -A FORWARD -j REJECT; iptables -t nat -F; sysctl -qw net.ipv4.conf.eth0.forwarding=0";
const leftNetwork = JSON.stringify({ cniVersion: "1.0.0", name: "old", plugins: [{ type: "gone" }] });
const left = ["/etc/cni/net.d/10-calico.conflist", "/etc/cni/net.d/87-podman-bridge.conflist"];

describe.skipIf(reason !== undefined)("Pods on a machine with a firewall and other networks", () => {
  let network: Network;
  let host: Host;
  let before: HostSnapshot;

  beforeAll(async () => {
    network = await createNetwork({ ipv6Subnet: "fd77::/64" });
    host = await createNode({ staged: await stagedForTests(), network });
    await host.run("sh", "-ec", machine);
    for (const path of left) await host.writeFile(path, leftNetwork);
    await network.run("perl", "-e", announceRouter);
    await host.run("timeout", "10", "sh", "-c", "until ip -6 route show default | grep 'proto ra'; do sleep 0.1; done");
    before = await host.snapshot();
    const ranges = "pod-cidr: 10.20.0.0/16,fd20::/108\nservice-cidr: 10.152.183.0/24,fd98::/108\n";
    await bootstrap(host, `cluster-config: {network: {enabled: true}}\n${ranges}`);
    await startPod(host, "talker", host.name, "sleep", "86400");
    await startPod(host, "web", host.name);
    await kubectl(host, "expose", "pod", "web", "--port=80");
    const expose = [
      "--port=80",
      "--name=web6",
      `--overrides=${JSON.stringify({ apiVersion: "v1", spec: { ipFamilies: ["IPv6"] } })}`,
    ];
    await kubectl(host, "expose", "pod", "web", ...expose);
  });
  afterAll(async () => {
    await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const learnedRoute = async (): Promise<string> => (await host.run("ip", "-6", "route", "show", "default")).stdout;
  /** What a Pod hears when it connects: "" for success, "refused" by a machine without such a server. */
  const connect = async (address: string, port: number): Promise<string> => {
    const command = `nc -w 5 ${address} ${port} </dev/null 2>&1 || true`;
    return kubectl(host, "exec", "talker", "--", "sh", "-c", command);
  };
  const serviceIp = (name: string) => fieldOf(host, "service", name, ".spec.clusterIP");
  const reachesServices = async (): Promise<void> => {
    for (const name of ["web", "web6"]) await fetches(host, "talker", await serviceIp(name), "web");
  };

  test("reach each other, Services on the same node, the API and other machines", async () => {
    for (const address of (await fieldOf(host, "pod", "web", ".status.podIPs[*].ip")).split(" "))
      await fetches(host, "talker", address, "web");
    await reachesServices();
    expect(await connect(await serviceIp("kubernetes"), 443)).toBe("");
    expect(await connect(host.address, 6443)).toBe("");
    expect(await connect(network.gateway, 9)).toContain("refused");
  });

  test("do not open the node to them, nor cut off machines on another bridge", async () => {
    expect(await connect(host.address, 2379)).toContain("timed out");
    await host.run("ip", "netns", "exec", "vm1", "ping", "-c", "1", "-W", "5", "192.0.2.2");
  });

  test("do not cost the machine the IPv6 route that it learned from a router", async () => {
    expect((await host.run("cat", "/proc/sys/net/ipv6/conf/all/forwarding")).stdout).toBe("1\n");
    expect(await learnedRoute()).toContain("proto ra");
  });

  test("send packets that fit the line, and new ones follow a change of it", async () => {
    const mtu = async (pod: string): Promise<string> =>
      (await kubectl(host, "exec", pod, "--", "cat", "/sys/class/net/eth0/mtu")).trim();
    expect([await mtu("talker"), (await host.run("cat", "/sys/class/net/cni0/mtu")).stdout]).toEqual([
      "1400",
      "1400\n",
    ]);
    await host.run("ip", "link", "set", "eth0", "mtu", "1300");
    const config = () => host.readFile("/etc/cni/net.d/01-k8sd.conflist");
    await expect.poll(config, { timeout: 60_000 }).toContain('"mtu": 1300');
    await startPod(host, "late", host.name, "sleep", "86400");
    expect(await mtu("late")).toBe("1300");
  });

  test("reach Services, and are reached, again after somebody has restarted the firewall", async () => {
    await host.writeFile("/tmp/open.json", JSON.stringify(withHostPort));
    await kubectl(host, "apply", "-f", "/tmp/open.json");
    await kubectl(host, "wait", "pod/open", "--for=condition=Ready", "--timeout=120s");
    const page = `http://${host.address}:8080/cgi-bin/hostname`;
    const openPort = () =>
      network.run("curl", "-sS", "--max-time", "5", page).then(({ stdout }) => stdout.trim(), String);
    expect(await openPort()).toBe("open");
    await host.run("sh", "-ec", restartFirewall);
    const rules = async (): Promise<string> => (await host.run("iptables-save")).stdout;
    await expect.poll(rules, { timeout: 90_000, interval: 1_000 }).toMatch(/-A FORWARD -j K8SD-FORWARD/);
    await reachesServices();
    expect(await connect(network.gateway, 9)).toContain("refused");
    await expect.poll(openPort, { timeout: 60_000, interval: 1_000 }).toBe("open");
  });

  test("leave the firewall and the files of other networks as they were", async () => {
    const { exitCode, stderr } = await k8s(host, ["leave", "--force"]);
    expect(exitCode, stderr).toBe(0);
    const rest = await scanHost(host, before);
    expect(rest.filter((line) => /^. (firewall|interface|content) /.test(line))).toEqual(["- interface cni0"]);
    for (const path of left) expect(await host.readFile(path)).toBe(leftNetwork);
  });
});
