/** The custom resources that k8sd applies and that have no published types, with the fields that k8sd sets. */
export type CustomResource = IpAddressPool | L2Advertisement | BgpAdvertisement | BgpPeer | Upgrade;

interface IpAddressPool {
  apiVersion: "metallb.io/v1beta1";
  kind: "IPAddressPool";
  spec: { addresses: string[]; avoidBuggyIPs?: boolean };
}

interface L2Advertisement {
  apiVersion: "metallb.io/v1beta1";
  kind: "L2Advertisement";
  spec: { ipAddressPools: string[]; interfaces?: string[] };
}

interface BgpAdvertisement {
  apiVersion: "metallb.io/v1beta1";
  kind: "BGPAdvertisement";
  /** Without pools, all are advertised. */
  spec: { ipAddressPools?: string[] };
}

export interface BgpPeer {
  apiVersion: "metallb.io/v1beta2";
  kind: "BGPPeer";
  spec: {
    myASN: number;
    peerASN: number;
    peerAddress: string;
    peerPort: number;
    nodeSelectors?: { matchLabels: Record<string, string> }[];
  };
}

/** Has only a status, which is written separately. */
interface Upgrade {
  apiVersion: "k8sd.io/v1alpha";
  kind: "Upgrade";
}
