import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NetworkPolicy } from "@k8sd/k8sd/core/kube/resources.ts";
import { type PodLink, readPodLinks } from "@k8sd/k8sd/subsystems/network/cni/pod-links.ts";
import { renderSourceRules, renderUnencryptedRules } from "@k8sd/k8sd/subsystems/network/firewall/source-rules.ts";
import { renderBroadcasts, renderPolicies } from "@k8sd/k8sd/subsystems/network/policies/policy-rules.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import { findTestComponents } from "../../hosts/test-layer.ts";
import type { Host } from "../../hosts/types.ts";

const components = findTestComponents();
const reason = hostsUnavailable() ?? (components === undefined ? "no components for test hosts" : undefined);
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** In the order of their addresses, which end in 2, 3 and 4. */
const pods = ["web", "friend", "other"];
const ranges = ["10.1.0.0/24", "fd01::/120"];

/** Sends a datagram three times, because the first may wait for a neighbour. Arguments: source, destination, port, text. */
const sender = `use IO::Socket::IP; my ($from, $to, $port, $text) = @ARGV;
my $socket = IO::Socket::IP->new(Proto => "udp", Broadcast => 1, LocalHost => $from, PeerHost => $to, PeerPort => $port) or die $@;
for (1..3) { $socket->send("$text\\n"); select undef, undef, undef, 0.1 }`;
/** Appends the datagrams of two ports to a file. */
const receiver = `use IO::Socket::IP; use IO::Select;
my $all = IO::Select->new(map { IO::Socket::IP->new(Proto => "udp", LocalHost => "::", V6Only => 0, LocalPort => $_) } 5000, 5001);
setsockopt $_, 0, 49, 1 for $all->handles; # IP_MULTICAST_ALL
open my $file, ">>", $ARGV[0]; $file->autoflush;
while (my @ready = $all->can_read) { for (@ready) { $_->recv(my $text, 99); print $file $text } }`;

describe.skipIf(reason !== undefined)("the rules at the bridge of a node, in the kernel", () => {
  let host: Host;
  let cniState: string;
  let links: readonly PodLink[];
  let sent = 0;

  const sh = async (script: string) => (await host.run("sh", "-ec", script)).stdout;

  async function addNamespace(name: string): Promise<void> {
    await sh(`ip netns add ${name}; ip netns exec ${name} sysctl -qw net.ipv6.conf.default.accept_dad=0`);
    host.spawn(["ip", "netns", "exec", name, "perl", "-e", receiver, `/run/got-${name}`]);
    await sh(`until [ -e /run/got-${name} ]; do sleep 0.1; done`);
  }

  async function apply(tables: Readonly<Record<string, string>>): Promise<void> {
    const text = Object.entries(tables).map(([name, chains]) => `table ${name} {\n${chains}}\n`);
    await host.writeFile("/run/rules", `flush ruleset\n${text.join("")}`);
    await host.run("nft", "-f", "/run/rules");
  }

  /** @returns the namespaces that received the datagram, without the sender */
  async function send(from: string, source: string, to: string, port = 5000): Promise<readonly string[]> {
    const text = `datagram ${sent++}`;
    await host.run("ip", "netns", "exec", from, "perl", "-e", sender, source, to, String(port), text);
    const files = await sh(`cd /run; grep -lx '${text}' got-* || :`);
    return [...files.matchAll(/got-(\S+)/g)].flatMap(([, name = ""]) => (name === from ? [] : [name]));
  }

  function policyTables(spec: NonNullable<NetworkPolicy["spec"]>) {
    const facts = {
      policies: [{ metadata: { namespace: "shop" }, spec }],
      pods: links.map(({ uid, addresses, port = "" }) => ({
        uid,
        node: "n1",
        namespace: "shop",
        labels: { app: uid },
        addresses,
        interfaces: [port],
        ports: [{ name: "gossip", protocol: "UDP" as const, containerPort: 5000 }],
      })),
      namespaces: new Map(),
    };
    return { "inet policies": renderPolicies("n1", facts), "bridge broadcasts": renderBroadcasts("n1", facts) };
  }

  beforeAll(async () => {
    const binds = [{ from: join(components ?? "", "bin"), to: "/opt/k8s/bin", readOnly: true }];
    host = await createHost({ name: "n1", systemd: false, usrLayers: [join(components ?? "", "usr")], binds });
    cniState = await mkdtemp(join(tmpdir(), "k8sd-bridge-"));
    await mkdir(join(cniState, "results"));
    const ipam = {
      type: "host-local",
      ranges: ranges.map((subnet) => [{ subnet }]),
      routes: [{ dst: "0.0.0.0/0" }, { dst: "::/0" }],
    };
    const network = { cniVersion: "1.0.0", name: "k8sd", type: "bridge", isGateway: true, hairpinMode: true, ipam };
    await host.writeFile("/run/network.json", JSON.stringify(network));
    await sh("sysctl -qw net.bridge.bridge-nf-call-iptables=1 net.bridge.bridge-nf-call-ip6tables=1");
    for (const name of pods) {
      await addNamespace(name);
      const variables = `CNI_COMMAND=ADD CNI_CONTAINERID=${name} CNI_NETNS=/run/netns/${name} CNI_IFNAME=eth0`;
      const result = await sh(`${variables} CNI_PATH=/opt/k8s/bin/cni /opt/k8s/bin/cni/bridge </run/network.json`);
      const cached = { cniArgs: [["K8S_POD_UID", name]], result: JSON.parse(result) };
      await writeFile(join(cniState, `results/k8sd-${name}-eth0`), JSON.stringify(cached));
    }
    links = await readPodLinks({ cniState });
  });
  afterAll(async () => {
    await host.destroy();
    await rm(cniState, { recursive: true });
  });

  const selecting = (app: string) => ({ podSelector: { matchLabels: { app } } });

  test.each(["10.1.0.255", "255.255.255.255", "224.0.0.1"])("a datagram to %s obeys the policies", async (to) => {
    const ingress = [{ from: [selecting("friend")], ports: [{ protocol: "UDP" as const, port: "gossip" }] }];
    const tables = policyTables({ ...selecting("web"), ingress });
    await apply({ "inet policies": tables["inet policies"] });
    expect(await send("other", "10.1.0.4", to)).toEqual(["friend", "web"]);

    await apply(tables);
    expect(await send("other", "10.1.0.4", to)).toEqual(["friend"]);
    expect(await send("friend", "10.1.0.3", to)).toEqual(["other", "web"]);
    expect(await send("friend", "10.1.0.3", to, 5001)).toEqual(["other"]);

    await apply(policyTables({ ...selecting("other"), policyTypes: ["Egress"] }));
    expect(await send("other", "10.1.0.4", to)).toEqual([]);
  });

  test("Pods find their neighbours and reach them with all rules in place", async () => {
    const tables = policyTables({ ...selecting("web"), ingress: [{ from: [selecting("friend")] }] });
    await apply({
      ...tables,
      "bridge sources": renderSourceRules(links),
      "inet plain": renderUnencryptedRules(ranges),
    });
    await sh(`for pod in ${pods.join(" ")}; do ip -n $pod neighbour flush all; done; ip neighbour flush dev cni0`);
    for (const prefix of ["10.1.0.", "fd01::"]) {
      expect(await send("friend", `${prefix}3`, `${prefix}2`)).toEqual(["web"]);
      expect(await send("web", `${prefix}2`, `${prefix}4`)).toEqual(["other"]);
      expect(await send("other", `${prefix}4`, `${prefix}2`)).toEqual([]);
      await host.run("ping", "-c", "1", "-W", "10", `${prefix}2`);
    }
  });

  test.each([
    ["10.1.0.", "/24"],
    ["fd01::", "/120"],
  ])("a Pod can neither send nor receive with another address in %s", async (prefix, length) => {
    const [own, extra, web] = [`${prefix}4`, `${prefix}9`, `${prefix}2`];
    await apply({});
    await sh(`ip -n other address add ${extra}${length} dev eth0`);
    expect(await send("other", extra, web)).toEqual(["web"]);
    expect(await send("web", web, extra)).toEqual(["other"]);

    await apply({ "bridge sources": renderSourceRules(links) });
    expect(await send("other", extra, web)).toEqual([]);
    await sh("ip -n web neighbour flush all");
    expect(await send("web", web, extra)).toEqual([]);
    await sh(`ip -n other address delete ${extra}${length} dev eth0; ip -n other neighbour flush all`);
    expect(await send("other", own, web)).toEqual(["web"]);
  });

  test("a Pod cannot send with another MAC address", async () => {
    await apply({ "bridge sources": renderSourceRules(links) });
    await sh("ip -n other link set eth0 address 02:00:00:00:00:01");
    expect(await send("other", "10.1.0.4", "10.1.0.255")).toEqual([]);
    await sh(`ip -n other link set eth0 address ${links.find(({ uid }) => uid === "other")?.mac}`);
    expect(await send("other", "10.1.0.4", "10.1.0.255")).toEqual(["friend", "web"]);
  });

  test("policies leave link-local IPv6 on other bridges alone", async () => {
    await sh("ip link add virbr0 up type bridge");
    for (const number of [1, 2]) {
      const name = `vm${number}`;
      await addNamespace(name);
      await sh(`ip link add ${name} up master virbr0 type veth peer name eth0 netns ${name}
        ip -n ${name} link set eth0 up; ip -n ${name} address add fe80::${number}/64 dev eth0`);
    }
    await apply(policyTables({ podSelector: {} }));
    await expect.poll(() => send("vm1", "fe80::1%eth0", "fe80::2%eth0")).toEqual(["vm2"]);
  });

  test("with encryption, only WireGuard brings packets with the addresses of Pods", async () => {
    await addNamespace("machine");
    await sh(`ip link add uplink up type veth peer name eth0 netns machine; ip route add 10.1.1.0/24 dev uplink
      ip -n machine link set eth0 up; ip -n machine address add 10.1.1.2/16 dev eth0
      ip -n machine route add 10.1.0.0/24 via 10.1.0.1 dev eth0 onlink`);
    await apply({});
    await expect.poll(() => send("machine", "10.1.1.2", "10.1.0.2")).toEqual(["web"]);
    await apply({ "inet plain": renderUnencryptedRules(["10.1.0.0/16"]) });
    expect(await send("machine", "10.1.1.2", "10.1.0.2")).toEqual([]);
    // The rule knows WireGuard's interface only by its name.
    await sh(`ip link set uplink down; ip link set uplink name k8sd-wireguard up
      ip route add 10.1.1.0/24 dev k8sd-wireguard`);
    await expect.poll(() => send("machine", "10.1.1.2", "10.1.0.2")).toEqual(["web"]);
  });
});
