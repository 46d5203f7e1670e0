import { describe, expect, test } from "vitest";
import { rangeConflicts, withFreeRanges } from "../../../../src/core/config/free-ranges.ts";
import { type ClusterConfig, emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { type NetworkInUse, routesInUse } from "../../../../src/core/host/machine-network.ts";

const used = (...cidrs: string[]): readonly NetworkInUse[] => cidrs.map((cidr) => ({ cidr, use: `the route ${cidr}` }));
const config = (network: ClusterConfig["network"], more: Partial<ClusterConfig> = {}): ClusterConfig => ({
  ...emptyClusterConfig(),
  ...more,
  network,
});
const chosen = (given: ClusterConfig, inUse: readonly NetworkInUse[] = [], address = "192.0.2.10") => {
  const { network } = withFreeRanges(given, address, inUse).config;
  return [network["pod-cidr"], network["service-cidr"]];
};

describe("ranges that the configuration leaves open", () => {
  test.each<[string, ClusterConfig, readonly NetworkInUse[], string, string[]]>([
    ["the usual ones", config({}), [], "192.0.2.10", ["10.1.0.0/16", "10.152.183.0/24"]],
    ["beside a route", config({}), used("10.1.5.0/24"), "192.0.2.10", ["10.244.0.0/16", "10.152.183.0/24"]],
    ["beside a name server", config({}), used("10.152.183.53/32"), "192.0.2.10", ["10.1.0.0/16", "10.153.183.0/24"]],
    ["beside all of 10.0.0.0/8", config({}), used("10.0.0.0/8"), "192.0.2.10", ["172.31.0.0/16", "172.30.183.0/24"]],
    [
      "with routes to all private networks, but for a part without one of its own",
      config({}),
      used("10.0.0.0/8", "172.16.0.0/12", "198.18.0.0/15", "10.1.5.0/24"),
      "192.0.2.10",
      ["10.244.0.0/16", "10.152.183.0/24"],
    ],
    ["for a node with IPv6 alone", config({}), [], "2001:db8::1", ["fd01::/108", "fd98::/108"]],
    ["beside an IPv6 network", config({}), used("fd01::/64"), "2001:db8::1", ["fd02::/108", "fd98::/108"]],
    [
      "of the same families as the given one",
      config({ "pod-cidr": "10.20.0.0/16,fd20::/108" }),
      [],
      "192.0.2.10",
      ["10.20.0.0/16,fd20::/108", "10.152.183.0/24,fd98::/108"],
    ],
    [
      "outside of the given one",
      config({ "service-cidr": "10.1.0.0/24" }),
      [],
      "192.0.2.10",
      ["10.244.0.0/16", "10.1.0.0/24"],
    ],
    [
      "with the given address of the DNS service",
      config({}, { kubelet: { "cluster-dns": "10.160.183.10" } }),
      [],
      "192.0.2.10",
      ["10.1.0.0/16", "10.160.183.0/24"],
    ],
    [
      "outside of the load balancer's addresses and of the datastore",
      config(
        {},
        {
          "load-balancer": { ranges: [{ start: "10.0.255.1", stop: "10.1.0.9" }] },
          datastore: { "external-servers": ["https://10.152.183.7:2379"] },
        },
      ),
      [],
      "192.0.2.10",
      ["10.244.0.0/16", "10.153.183.0/24"],
    ],
  ])("are %s", (_name, given, inUse, address, expected) => {
    expect(chosen(given, inUse, address)).toEqual(expected);
  });

  test("are named with the cause when they are not the usual ones", () => {
    const notes = (...cidrs: string[]) => withFreeRanges(config({}), "192.0.2.10", used(...cidrs)).notes;
    expect(notes("10.1.5.0/24")).toEqual(["pod-cidr is 10.244.0.0/16, because of the route 10.1.5.0/24"]);
    expect(notes("192.0.2.0/24")).toEqual([]);
  });
});

describe("given ranges", () => {
  const conflicts = (network: ClusterConfig["network"], ...cidrs: string[]) => {
    const { problems, notes } = rangeConflicts(config(network), used(...cidrs), (key) => `change ${key}`);
    return { problems: problems.map(({ message }) => message), notes };
  };
  const given = { enabled: true, "pod-cidr": "10.1.0.0/16", "service-cidr": "10.152.183.0/24" };

  test("are a problem with a route or name server inside", () => {
    expect(conflicts(given, "10.0.0.0/8", "10.1.5.0/24", "10.152.183.53/32")).toEqual({
      problems: [
        "the route 10.1.5.0/24 is inside the pod-cidr 10.1.0.0/16",
        "the route 10.152.183.53/32 is inside the service-cidr 10.152.183.0/24",
      ],
      notes: [],
    });
  });

  test("get a note in a wider route, and with another network plugin", () => {
    const note = (cidr: string) =>
      `the pod-cidr 10.1.0.0/16 hides what this machine reaches there by the route ${cidr}`;
    expect(conflicts(given, "10.0.0.0/12")).toEqual({ problems: [], notes: [note("10.0.0.0/12")] });
    expect(conflicts({ ...given, enabled: false }, "10.1.5.0/24")).toEqual({
      problems: [],
      notes: [note("10.1.5.0/24")],
    });
    expect(conflicts(given, "192.0.2.0/24")).toEqual({ problems: [], notes: [] });
  });
});

test("reads the routes that lead to other networks", () => {
  const text = `default via 192.0.2.1 dev eth0
0.0.0.0/1 via 10.8.0.1 dev tun0
10.1.0.0/24 via 192.0.2.1 dev eth0 proto static
unicast 10.2.0.0/24 dev eth1 proto kernel scope link src 10.2.0.5
100.64.0.0/10 dev tailscale0 table 52
10.3.0.0/24 dev cni0 proto kernel scope link src 10.3.0.1
10.4.0.0/24 via 192.0.2.7 dev eth0 proto 107
unreachable 10.5.0.0/16
10.6.0.7 via 192.0.2.1 dev eth0
10.7.0.0/16 proto static
\tnexthop via 192.0.2.1 dev eth0 weight 1
local 192.0.2.2 dev eth0 table local proto kernel scope host src 192.0.2.2
local 127.0.0.0/8 dev lo table local proto kernel scope host src 127.0.0.1
broadcast 192.0.2.255 dev eth0 table local proto kernel scope link src 192.0.2.2
fd77::/64 dev eth0 proto kernel metric 256 pref medium
`;
  expect(routesInUse(text, "107")).toEqual([
    { cidr: "10.1.0.0/24", use: "the route 10.1.0.0/24 via 192.0.2.1" },
    { cidr: "10.2.0.0/24", use: "the route 10.2.0.0/24 via eth1" },
    { cidr: "100.64.0.0/10", use: "the route 100.64.0.0/10 via tailscale0" },
    { cidr: "10.6.0.7/32", use: "the route 10.6.0.7 via 192.0.2.1" },
    { cidr: "10.7.0.0/16", use: "the route 10.7.0.0/16" },
    { cidr: "192.0.2.2/32", use: "the address 192.0.2.2 of eth0" },
    { cidr: "fd77::/64", use: "the route fd77::/64 via eth0" },
  ]);
});
