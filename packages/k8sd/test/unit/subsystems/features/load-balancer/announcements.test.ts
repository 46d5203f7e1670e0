import { describe, expect, test } from "vitest";
import { applyDefaults } from "../../../../../src/core/config/defaults.ts";
import { fromUserFacing } from "../../../../../src/core/config/user-facing.ts";
import { announcements } from "../../../../../src/subsystems/features/load-balancer/announcements.ts";

type LoadBalancer = NonNullable<Parameters<typeof fromUserFacing>[0]["load-balancer"]>;

const name = "metallb-loadbalancer-ck-loadbalancer";
const rendered = (loadBalancer: LoadBalancer, annotations: Record<string, string> = {}) =>
  announcements(applyDefaults(fromUserFacing({ "load-balancer": loadBalancer, annotations }))).map((manifest) => ({
    [`${manifest.apiVersion} ${manifest.kind} ${manifest.metadata.namespace}/${manifest.metadata.name}`]:
      "spec" in manifest ? manifest.spec : undefined,
  }));
const beta1 = (kind: string) => `metallb.io/v1beta1 ${kind} metallb-system/${name}`;
const bgp = {
  "l2-mode": false,
  "bgp-mode": true,
  "bgp-local-asn": 65_000,
  "bgp-peer-address": "10.0.0.1",
  "bgp-peer-asn": 65_001,
};

describe("the addresses of the load balancer", () => {
  test("are announced to the network of the nodes, by CIDRs and ranges", () => {
    expect(rendered({ cidrs: ["10.0.0.10-10.0.0.20", "10.0.1.0/28"], "l2-interfaces": ["eth0", "eth1"] })).toEqual([
      { [beta1("IPAddressPool")]: { addresses: ["10.0.1.0/28", "10.0.0.10-10.0.0.20"] } },
      { [beta1("L2Advertisement")]: { ipAddressPools: [name], interfaces: ["eth0", "eth1"] } },
    ]);
  });

  test("leave out the first and last one of a whole network", () => {
    expect(rendered({ cidrs: ["10.0.1.0/24"] })[0]).toEqual({
      [beta1("IPAddressPool")]: { addresses: ["10.0.1.0/24"], avoidBuggyIPs: true },
    });
  });

  test("need no pool of k8sd", () => {
    expect(rendered({})).toEqual([{ [beta1("L2Advertisement")]: { ipAddressPools: [name] } }]);
  });

  test("are announced to a router", () => {
    expect(rendered({ ...bgp, cidrs: ["10.0.1.0/28"], "bgp-peer-port": 1179 }).slice(1)).toEqual([
      {
        [`metallb.io/v1beta2 BGPPeer metallb-system/${name}`]: {
          myASN: 65_000,
          peerASN: 65_001,
          peerAddress: "10.0.0.1",
          peerPort: 1179,
        },
      },
      { [beta1("BGPAdvertisement")]: { ipAddressPools: [name] } },
    ]);
  });

  test("are announced to the routers of the annotations, with all pools", () => {
    const annotations = {
      "k8sd/v1alpha1/metallb/bgp-peers": `
- {peerAddress: 10.0.0.1, peerASN: 65001}
- {peerAddress: 10.0.0.2, peerASN: 65002, nodeSelector: {zone: b}}`,
      "k8sd/v1alpha1/metallb/advertise-all-pools": "true",
    };
    const peer = { myASN: 65_000, peerPort: 179 };
    expect(rendered(bgp, annotations)).toEqual([
      {
        [`metallb.io/v1beta2 BGPPeer metallb-system/${name}`]: { ...peer, peerASN: 65_001, peerAddress: "10.0.0.1" },
      },
      {
        [`metallb.io/v1beta2 BGPPeer metallb-system/${name}-1`]: {
          ...peer,
          peerASN: 65_002,
          peerAddress: "10.0.0.2",
          nodeSelectors: [{ matchLabels: { zone: "b" } }],
        },
      },
      { [beta1("BGPAdvertisement")]: {} },
    ]);
  });
});
