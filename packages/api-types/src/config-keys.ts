/** The value of each type of key. */
export interface ConfigValues {
  boolean: boolean;
  integer: number;
  string: string;
  list: string[];
  annotations: Record<string, string>;
}

type Literal<T> = T extends readonly (infer Item)[] ? readonly Item[] : T;

interface Declaration<Type extends keyof ConfigValues> {
  readonly type: Type;
  /** Applies while the key is unset, also in clusters that are older than the key. In a bootstrap file, "" and 0 are unset. */
  readonly default?: Literal<ConfigValues[Type]>;
  /** Replaces `default` at a bootstrap, for a behaviour that an upgrade must not switch on. */
  readonly newClusterDefault?: Literal<ConfigValues[Type]>;
  /**
   * Its place in the stored configuration, if that differs from its name. A key without a section needs one, because every
   * release merges and reverts the stored configuration by section.
   */
  readonly stored?: `${string}.${string}`;
  /** Responses have null while the key is unset, instead of omitting it. */
  readonly nullable?: true;
  /** `k8s get` shows it only when it is named. */
  readonly hidden?: true;
  /** Its row in docs/reference/configuration.md. */
  readonly meaning: string;
}

export type ConfigKeyDeclaration = { [Type in keyof ConfigValues]: Declaration<Type> }[keyof ConfigValues];

/**
 * The keys of the cluster's configuration as `section.name` or `name`, in the order of output. The schemas, the stored form,
 * the defaults, `k8s set`, `k8s get` and the reference derive from this table. It is plain data, because the CLI must start
 * without zod.
 */
export const configKeys = {
  "network.enabled": { type: "boolean", default: false, meaning: "connect the Pods with the built-in network" },
  "network.kube-proxy-enabled": {
    type: "boolean",
    default: true,
    nullable: true,
    meaning: "run kube-proxy without the built-in network; leave this key out while `network.enabled` is true",
  },
  "network.encryption": {
    type: "string",
    meaning: "`wireguard`: [encrypt](../network.md#encryption) packets between the Pods of different nodes",
  },
  "network.routing": {
    type: "string",
    meaning:
      "`auto` (also while unset), `direct` or `tunnel`: whether nodes of one network use [tunnels](../network.md#routing)",
  },
  "network.anti-spoofing": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    meaning: "drop packets that Pods send with [other addresses than their own](../network.md#source-addresses)",
  },

  "dns.enabled": { type: "boolean", default: false, meaning: "run [CoreDNS](../features.md#dns)" },
  "dns.cluster-domain": {
    type: "string",
    default: "cluster.local",
    stored: "kubelet.cluster-domain",
    meaning:
      "domain of Services, for kubelet and certificates; a later change breaks [name resolution](../features.md#dns) in running Pods",
  },
  "dns.service-ip": {
    type: "string",
    stored: "kubelet.cluster-dns",
    meaning:
      "address of the DNS server that kubelet gives to Pods, by default the tenth of `service-cidr`; fixed while `dns.enabled` is true",
  },
  "dns.upstream-nameservers": {
    type: "list",
    default: ["/etc/resolv.conf"],
    meaning:
      "name servers that [CoreDNS](../features.md#dns) asks, and those of Pods on nodes that have [none of their own](../network.md#name-servers-of-pods)",
  },
  "dns.kube-dns-label": {
    type: "boolean",
    default: false,
    meaning: "label the Pods of CoreDNS [`k8s-app=kube-dns`](../features.md#dns) instead of `k8s-app=coredns`",
  },

  "ingress.enabled": {
    type: "boolean",
    default: false,
    meaning: "pass HTTP from outside to Services by [`Ingress` objects](../ingress.md)",
  },
  "ingress.default-tls-secret": {
    type: "string",
    default: "",
    meaning: "TLS Secret in `kube-system` for hosts without a certificate of their own",
  },
  "ingress.enable-proxy-protocol": {
    type: "boolean",
    default: false,
    meaning: "take the client's address from the proxy protocol of a load balancer",
  },
  "ingress.default-class": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    meaning: "serve Ingresses without a [class](../ingress.md#classes), unless another class is the default",
  },
  "ingress.compatibility": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    meaning: "serve the [classes, annotations and CRDs](../ingress.md#classes) of ingress-nginx and Traefik",
  },
  "ingress.https-redirect": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    meaning: "[redirect](../ingress.md#redirect-to-https) HTTP to HTTPS for the hosts under `tls`",
  },
  "ingress.acme-email": {
    type: "string",
    default: "",
    meaning:
      "your address for the certificate authority; with it, the hosts under `tls` [get certificates](../ingress.md#https)",
  },
  "ingress.acme-server": {
    type: "string",
    default: "https://acme-v02.api.letsencrypt.org/directory",
    meaning: "ACME directory of the certificate authority",
  },
  "ingress.acme-server-ca": {
    type: "string",
    default: "",
    meaning: "CA certificates in PEM for an ACME server that has no public certificate",
  },
  "ingress.trusted-proxies": {
    type: "list",
    default: [],
    meaning: "addresses or CIDRs of [proxies](../ingress.md#behind-a-proxy) whose `X-Forwarded-*` headers count",
  },
  "ingress.external-traffic-policy": {
    type: "string",
    default: "Local",
    meaning: "`Local` keeps the client's address; `Cluster` lets every node accept connections",
  },
  "ingress.node-selector": {
    type: "list",
    default: [],
    meaning: "`KEY=VALUE` labels of the [nodes that run Traefik](../ingress.md#nodes); all nodes if empty",
  },
  "ingress.extra-args": {
    type: "list",
    default: [],
    meaning: "more arguments for Traefik, such as `--accesslog=true`",
  },

  "load-balancer.enabled": {
    type: "boolean",
    default: false,
    meaning: "give Services of type LoadBalancer [an address](../features.md#load-balancer)",
  },
  "load-balancer.node-addresses": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    meaning:
      "while there is no pool, give these Services the [nodes' own addresses](../features.md#load-balancer); needs no `load-balancer.enabled`",
  },
  "load-balancer.cidrs": {
    type: "list",
    default: [],
    meaning: "the addresses: CIDRs, or ranges such as `10.0.0.10-10.0.0.20`",
  },
  "load-balancer.l2-mode": {
    type: "boolean",
    default: true,
    meaning: "a node answers for each address in the network of the nodes",
  },
  "load-balancer.l2-interfaces": { type: "list", default: [], meaning: "the interfaces that answer; all if empty" },
  "load-balancer.bgp-mode": {
    type: "boolean",
    default: false,
    meaning: "the nodes tell a router of the addresses; needs the three keys below",
  },
  "load-balancer.bgp-local-asn": { type: "integer", default: 0, meaning: "AS number of the nodes" },
  "load-balancer.bgp-peer-address": { type: "string", default: "", meaning: "IPv4 address of the router" },
  "load-balancer.bgp-peer-asn": { type: "integer", default: 0, meaning: "AS number of the router" },
  "load-balancer.bgp-peer-port": { type: "integer", default: 179, meaning: "port of the router, up to 16384" },

  "local-storage.enabled": {
    type: "boolean",
    default: false,
    meaning: "provide [volumes on the nodes' disks](../features.md#local-storage)",
  },
  "local-storage.local-path": {
    type: "string",
    default: "/var/snap/k8s/common/rawfile-storage",
    meaning: "directory of the volumes on each node; fixed while `local-storage.enabled` is true",
  },
  "local-storage.reclaim-policy": {
    type: "string",
    default: "Delete",
    meaning: "`Delete` or `Retain`; fixed while `local-storage.enabled` is true",
  },
  "local-storage.default": { type: "boolean", default: true, meaning: "use them for claims without a StorageClass" },

  "gateway.enabled": {
    type: "boolean",
    default: false,
    meaning: "pass HTTP from outside to Services by [objects of the Gateway API](../gateway.md)",
  },
  "gateway.all-listeners": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    meaning: "serve [listeners](../gateway.md#listeners) on any port and of every GatewayClass that names Traefik",
  },

  "metrics-server.enabled": {
    type: "boolean",
    default: true,
    hidden: true,
    meaning: "serve `kubectl top` and autoscalers",
  },

  "api.virtual-ip": {
    type: "string",
    hidden: true,
    meaning:
      "unused address in the control planes' network, which [moves to a healthy one](../high-availability.md#one-address-for-the-api); `none` removes it",
  },
  "api.address": {
    type: "string",
    hidden: true,
    meaning:
      "DNS name or address of [your load balancer](../high-availability.md#a-load-balancer) for the API servers; `none` removes it",
  },

  "oidc.issuer": {
    type: "string",
    default: "",
    hidden: true,
    meaning:
      "HTTPS URL of the provider with which [users log in](../users.md#log-in-with-oidc); empty switches OIDC off",
  },
  "oidc.client-id": {
    type: "string",
    default: "",
    hidden: true,
    meaning: "ID of the cluster's client at the provider; tokens must have it as their audience",
  },
  "oidc.ca": {
    type: "string",
    default: "",
    hidden: true,
    meaning: "CA certificates in PEM for a provider that the control planes do not trust",
  },
  "oidc.username-claim": {
    type: "string",
    default: "sub",
    hidden: true,
    meaning: "claim with the user's name, such as `email`",
  },
  "oidc.username-prefix": {
    type: "string",
    default: "oidc:",
    hidden: true,
    meaning: "text before each user's name; `-` for none",
  },
  "oidc.groups-claim": { type: "string", default: "groups", hidden: true, meaning: "claim with the user's groups" },
  "oidc.groups-prefix": {
    type: "string",
    default: "oidc:",
    hidden: true,
    meaning: "text before each group; `-` for none",
  },
  "oidc.required-claims": {
    type: "list",
    default: [],
    hidden: true,
    meaning: "`CLAIM=VALUE` pairs that each token must have",
  },

  "security.reserve-resources": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    hidden: true,
    meaning: "[reserve](../hardening.md#reserved-resources) memory, CPU and process IDs for the node's own services",
  },
  "security.limit-pod-pids": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    hidden: true,
    meaning: "limit each Pod to half of the machine's [process IDs](../hardening.md#process-ids)",
  },
  "security.deny-external-ips": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    hidden: true,
    meaning: "reject new [`externalIPs`](../hardening.md#external-ips-of-services) in Services",
  },
  "security.audit-log": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    hidden: true,
    meaning:
      "let kube-apiserver write a small [audit log](../hardening.md#audit-log); the profile `cis` always has one",
  },
  "security.profile": {
    type: "string",
    default: "none",
    hidden: true,
    meaning: "`cis` applies the settings that the [CIS Kubernetes Benchmark](../hardening.md#the-profile-cis) scores",
  },

  failover: {
    type: "string",
    default: "off",
    newClusterDefault: "stateless",
    stored: "kubelet.failover",
    hidden: true,
    meaning:
      "`off`, `stateless` or `fenced`: which Pods [leave a dead node](../high-availability.md#workloads) within seconds",
  },
  "skip-elections": {
    type: "boolean",
    default: false,
    newClusterDefault: true,
    stored: "apiserver.skip-elections",
    hidden: true,
    meaning:
      "run the only control plane of a cluster on SQLite [without leader elections](../datastore.md#leader-elections)",
  },
  "cloud-provider": {
    type: "string",
    stored: "kubelet.cloud-provider",
    hidden: true,
    meaning: "`external` for a cloud controller manager; passed to Kubernetes",
  },
  annotations: { type: "annotations", hidden: true, meaning: "see [Annotations](#annotations)" },
} as const satisfies Readonly<Record<string, ConfigKeyDeclaration>>;
