import { expect, test } from "vitest";
import { bgpPeerProblems, bgpPeers } from "../../../../src/core/config/bgp-peers.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";

const key = "k8sd/v1alpha1/metallb/bgp-peers";
const typed = {
  "bgp-mode": true,
  "bgp-local-asn": 65_000,
  "bgp-peer-address": "10.0.0.1/32",
  "bgp-peer-asn": 65_001,
} as const;
const config = (loadBalancer: object, peers?: string) => ({
  ...emptyClusterConfig(),
  "load-balancer": loadBalancer,
  ...(peers === undefined ? {} : { annotations: { [key]: peers } }),
});

test("uses the typed keys, with a host's CIDR as its address", () => {
  expect(bgpPeers(config(typed))).toEqual([
    { address: "10.0.0.1", asn: 65_001, port: 179, localAsn: 65_000, nodeSelector: {} },
  ]);
});

test("uses the peers of the annotation instead of the typed keys", () => {
  const peers = `
- peerAddress: 10.0.0.2
  peerASN: 65002
  nodeSelector: {topology.kubernetes.io/zone: a}
- {peerAddress: 10.0.0.3, peerASN: 65003, peerPort: 1179, myASN: 65010}`;
  expect(bgpPeers(config(typed, peers))).toEqual([
    {
      address: "10.0.0.2",
      asn: 65_002,
      port: 179,
      localAsn: 65_000,
      nodeSelector: { "topology.kubernetes.io/zone": "a" },
    },
    { address: "10.0.0.3", asn: 65_003, port: 1179, localAsn: 65_010, nodeSelector: {} },
  ]);
});

test.each([
  ["without BGP mode", { ...typed, "bgp-mode": false }, undefined],
  ["with an empty list", typed, "[]"],
  ["with an empty annotation", typed, ""],
])("has no peers %s", (_case, loadBalancer, peers) => {
  expect(bgpPeers(config(loadBalancer, peers))).toEqual([]);
});

test.each([
  ["- {peerAddress: 10.0.0.1}", "neighbor[0]: peerASN 0 out of range [1, 4294967295]"],
  ["- {peerAddress: 10.0.0.1, peerASN: 1, myASN: -1}", "neighbor[0]: myASN -1 out of range [1, 4294967295]"],
  ["- {peerAddress: 10.0.0.1, peerASN: 1, peerPort: 16385}", "neighbor[0]: peerPort 16385 out of range [1, 16384]"],
  [
    "- {peerAddress: 10.0.0.1, peerASN: 1}\n- {peerAddress: router, peerASN: 1}",
    'neighbor[1]: invalid peerAddress "router"',
  ],
  ['- {peerAddress: 10.0.0.1, peerASN: 1, nodeSelector: {"": a}}', "neighbor[0]: nodeSelector has empty key"],
  [
    "- {peerAddress: 10.0.0.1, peerASN: 1, nodeSelector: {a/b/c: d}}",
    'neighbor[0]: nodeSelector has invalid label "a/b/c=d"',
  ],
  ["- {peerAddress: 10.0.0.1, peerASN: 1, bfdProfile: fast}", 'unknown key "[0].bfdProfile"'],
  ["- {peerAddress: 10.0.0.1, peerASN: many}", '[0].peerASN: "many" is not a whole number'],
  ["peerAddress: 10.0.0.1", "a map is not a list"],
])("refuses %s", (peers, reason) => {
  expect(bgpPeerProblems({ annotations: { [key]: peers } })).toMatchObject([
    { field: "annotations", entry: key, message: `invalid annotation ${key}: ${reason}` },
  ]);
});
