import { parseCidr } from "@k8sd/lib/ip.ts";
import { bgpPeers } from "../../../core/config/bgp-peers.ts";
import { advertisesAllPools } from "../../../core/config/load-balancer.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { BgpPeer } from "../../../core/kube/custom-resources.ts";
import type { Manifest, ObjectMeta } from "../../../core/kube/resources.ts";
import { namespace } from "./rights.ts";

/** The name that Canonical Kubernetes gives to the pool and its announcements. */
const name = "metallb-loadbalancer-ck-loadbalancer";
export const ownAnnouncement = { name, namespace } satisfies ObjectMeta;

/** The addresses for Services, and how the network learns of them. MetalLB's controller checks each object. */
export function announcements(config: ClusterConfig): readonly Manifest[] {
  const lb = config["load-balancer"];
  const addresses = poolAddresses(lb);
  const ipAddressPools = [name];
  const interfaces = lb["l2-interfaces"] ?? [];
  const pool: Manifest = {
    apiVersion: "metallb.io/v1beta1",
    kind: "IPAddressPool",
    metadata: ownAnnouncement,
    spec: hasNetworkAddress(lb) ? { addresses, avoidBuggyIPs: true } : { addresses },
  };
  const l2: Manifest = {
    apiVersion: "metallb.io/v1beta1",
    kind: "L2Advertisement",
    metadata: ownAnnouncement,
    spec: interfaces.length === 0 ? { ipAddressPools } : { ipAddressPools, interfaces },
  };
  const peers = bgpPeers(config).map(({ localAsn, asn, address, port, nodeSelector }, index): Manifest => {
    const spec: BgpPeer["spec"] = { myASN: localAsn, peerASN: asn, peerAddress: address, peerPort: port };
    return {
      apiVersion: "metallb.io/v1beta2",
      kind: "BGPPeer",
      metadata: { name: index === 0 ? name : `${name}-${index}`, namespace },
      spec: Object.keys(nodeSelector).length === 0 ? spec : { ...spec, nodeSelectors: [{ matchLabels: nodeSelector }] },
    };
  });
  const bgp: Manifest = {
    apiVersion: "metallb.io/v1beta1",
    kind: "BGPAdvertisement",
    metadata: ownAnnouncement,
    spec: advertisesAllPools(config) ? {} : { ipAddressPools },
  };
  return [
    ...(addresses.length === 0 ? [] : [pool]),
    ...(lb["l2-mode"] === true ? [l2] : []),
    ...(lb["bgp-mode"] === true ? [...peers, bgp] : []),
  ];
}

export function poolAddresses({ cidrs = [], ranges = [] }: ClusterConfig["load-balancer"]): readonly string[] {
  return [...cidrs, ...ranges.map(({ start, stop }) => `${start}-${stop}`)];
}

/** Many clients never connect to the first and last address of a /24, which MetalLB gives to Services otherwise. */
function hasNetworkAddress({ cidrs = [] }: ClusterConfig["load-balancer"]): boolean {
  return cidrs.some((text) => {
    const cidr = parseCidr(text);
    return cidr?.family === 4 && cidr.prefix <= 24;
  });
}
