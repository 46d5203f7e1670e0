/** The custom resources that k8sd applies and that have no published types, with the fields that k8sd sets. */
export type CustomResource =
  | IpAddressPool
  | L2Advertisement
  | BgpAdvertisement
  | BgpPeer
  | IngressRoute
  | IngressRouteTcp
  | Middleware
  | ClusterIssuer
  | Certificate
  | Upgrade;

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

export interface IngressRoute {
  apiVersion: "traefik.io/v1alpha1";
  kind: "IngressRoute";
  spec: {
    ingressClassName?: string;
    entryPoints: string[];
    routes: {
      match: string;
      priority: number;
      middlewares: { name: string }[];
      services: { kind: "TraefikService"; name: string }[];
    }[];
  };
}

interface IngressRouteTcp {
  apiVersion: "traefik.io/v1alpha1";
  kind: "IngressRouteTCP";
  spec: Omit<IngressRoute["spec"], "routes"> & {
    routes: {
      match: string;
      priority: number;
      middlewares: { name: string }[];
      services: { name: string; port: number }[];
    }[];
    tls: { passthrough: boolean };
  };
}

interface Middleware {
  apiVersion: "traefik.io/v1alpha1";
  kind: "Middleware" | "MiddlewareTCP";
  spec: { ipAllowList: { sourceRange: string[] } };
}

export interface ClusterIssuer {
  apiVersion: "cert-manager.io/v1";
  kind: "ClusterIssuer";
  spec: {
    acme: {
      email: string;
      server: string;
      caBundle?: string;
      privateKeySecretRef: { name: string };
      solvers: {
        http01: {
          ingress: {
            ingressClassName: string;
            serviceType: "ClusterIP";
            ingressTemplate: { metadata: { annotations: Record<string, string> } };
          };
        };
      }[];
    };
  };
}

interface Certificate {
  apiVersion: "cert-manager.io/v1";
  kind: "Certificate";
  spec: { secretName: string; dnsNames: string[]; issuerRef: { kind: "ClusterIssuer"; name: string } };
}

/** Has only a status, which is written separately. */
interface Upgrade {
  apiVersion: "k8sd.io/v1alpha";
  kind: "Upgrade";
}
