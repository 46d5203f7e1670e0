import { describe, expect, test } from "vitest";
import type { ContactOf } from "../../../../../src/core/mesh/contact.ts";
import { meshKey } from "../../../../../src/core/mesh/peer-id.ts";
import { meshMembers } from "../../../../../src/core/peers/mesh-members.ts";
import type { KnownMember } from "../../../../../src/core/peers/roster.ts";
import { generateKey } from "../../../../../src/core/pki/keys.ts";
import { natLayout } from "../../../../../src/subsystems/network/nat/nat-layout.ts";
import { renderRelayRules } from "../../../../../src/subsystems/network/nat/relay-rules.ts";
import { wantedRoutes } from "../../../../../src/subsystems/network/routing/route-pods.ts";
import { wireguardPeers } from "../../../../../src/subsystems/network/routing/wireguard-peers.ts";

function aMember(id: string, index: number, change: Partial<KnownMember> = {}): KnownMember {
  const address = id.startsWith("home") ? `10.1.${index}.1` : `10.0.0.${index}`;
  return {
    id,
    name: id,
    role: id.startsWith("cp") ? "control-plane" : "worker",
    state: "active",
    publicKeyFingerprint: "",
    changedAt: index,
    addresses: [address],
    k8sdAddress: `${address}:6400`,
    podCidrs: [`10.1.${index}.0/24`],
    meshPeer: meshKey(generateKey()).peerId,
    ...change,
  };
}

const members = [
  aMember("cp1", 1, { publicAddress: "203.0.113.1" }),
  aMember("cp2", 2, { publicAddress: "203.0.113.2" }),
  aMember("cp3", 3),
  aMember("worker", 4),
  aMember("home1", 5),
  aMember("home2", 6),
];
const silent =
  (...ids: string[]): ContactOf =>
  (id) =>
    ids.includes(id) ? { silentSince: "noon" } : "unknown";

describe("natLayout", () => {
  test("is absent without a worker behind NAT, and the mesh has no roles", () => {
    expect(natLayout("cp1", members.slice(0, 4), silent())).toBeUndefined();
    expect(meshMembers(members.slice(0, 4)).filter(({ nat }) => nat)).toEqual([]);
  });

  test("takes the control planes with a public address as relays, or all if none has one", () => {
    expect(members.map(({ id }) => natLayout(id, members, silent())?.part).join()).toBe(
      "relay,relay,other,other,behind,behind",
    );
    expect(
      meshMembers(members)
        .map(({ nat }) => nat)
        .join(),
    ).toBe("relay,relay,,,behind,behind");
    expect(natLayout("cp3", members.slice(2), silent())?.part).toBe("relay");
  });

  test("activates the oldest relay that is not silent", () => {
    const active = (...ids: string[]) => natLayout("home1", members.toReversed(), silent(...ids))?.active.id;
    expect([active(), active("cp1"), active("cp1", "cp2")]).toEqual(["cp1", "cp2", "cp1"]);
  });

  test("leaves out a link-local address that a worker claims", () => {
    const all = [...members, aMember("liar", 7, { addresses: ["169.254.0.7"] })];
    expect(natLayout("cp1", all, silent())?.nodeAddresses).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"]);
  });
});

describe("wireguardPeers", () => {
  const peersOf = (selfId: string, encrypts: boolean, ...dead: string[]) => {
    const nat = natLayout(selfId, members, silent(...dead));
    const input = { selfId, own: ["10.0.0.9"], members, encrypts, nat, endpoints: { cp2: "203.0.113.2" } };
    return wireguardPeers(input).map(({ address, allowed }) => `${address ?? "any"}: ${allowed.join(" ")}`);
  };

  test("a worker behind NAT reaches all other nodes through the active relay", () => {
    expect(peersOf("home1", false, "cp1")).toEqual([
      "any: 10.1.1.0/24 10.0.0.1",
      "203.0.113.2: 10.1.2.0/24 10.0.0.2 10.1.3.0/24 10.0.0.3 10.1.4.0/24 10.0.0.4 10.1.6.0/24",
    ]);
  });

  test("a relay accepts only a worker's own range from it, from any address", () => {
    expect(peersOf("cp2", false)).toEqual(["any: 10.1.5.0/24", "any: 10.1.6.0/24"]);
  });

  test("other nodes have peers only with encryption, and then accept relayed packets from the active relay", () => {
    expect(peersOf("worker", false)).toEqual([]);
    expect(peersOf("worker", true)).toEqual([
      "10.0.0.1: 10.1.1.0/24 10.1.5.0/24 10.1.6.0/24",
      "10.0.0.2: 10.1.2.0/24",
      "10.0.0.3: 10.1.3.0/24",
    ]);
  });
});

test("routes to a worker behind NAT go through WireGuard on relays, and to the active relay on other nodes", () => {
  const route = (id: string) => wantedRoutes(id, members, natLayout(id, members, silent("cp1"))).at(-1);
  expect([route("cp1")?.crossesNat, route("home1")?.crossesNat]).toEqual([true, true]);
  expect(route("worker")).toEqual({ family: "-4", to: "10.1.6.0/24", via: "10.0.0.2" });
});

test("a relay forwards only to Pods and nodes, in each IP family", () => {
  const behind = [aMember("home1", 5, { podCidrs: ["10.1.5.0/24", "fd01::500/120"] })];
  const diversion = { address: "fd01::501", to: { host: "fd01::1", port: 4000 } };
  const rules = renderRelayRules(
    { behind, nodeAddresses: ["10.0.0.1"] },
    ["10.1.0.0/16", "fd01::/108"],
    [diversion],
    8472,
  );
  expect(rules).toMatch(/daddr != 10.1.0.0\/16 udp dport 8472 counter drop.*ct direction reply accept/s);
  expect(rules).toContain("ip saddr { 10.1.5.0/24 } ip daddr != 10.1.0.0/16 ip daddr != { 10.0.0.1 } counter drop");
  expect(rules).toContain("ip6 saddr { fd01::500/120 } ip6 daddr != fd01::/108 counter drop");
  expect(rules).toContain("ip6 daddr fd01::501 tcp dport 10250 dnat ip6 to [fd01::1]:4000");
});
