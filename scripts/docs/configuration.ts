import {
  type BootstrapConfig,
  bootstrapConfig,
  type ControlPlaneJoinConfig,
  controlPlaneJoinConfig,
  type UserFacingClusterConfig,
  type WorkerJoinConfig,
  workerJoinConfig,
} from "../../packages/api-types/src/index.ts";
import { applyDefaults } from "../../packages/k8sd/src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../packages/k8sd/src/core/config/types.ts";
import { toUserFacing } from "../../packages/k8sd/src/core/config/user-facing.ts";
import { authorityTable } from "../../packages/k8sd/src/core/pki/authority-table.ts";
import { certificateTable } from "../../packages/k8sd/src/core/pki/certificate-table.ts";

type Sections = Omit<UserFacingClusterConfig, "cloud-provider" | "annotations">;
type Meanings = { readonly [S in keyof Required<Sections>]: Record<keyof NonNullable<Sections[S]>, string> };

const clusterKeys: Meanings = {
  network: {
    enabled: "connect the Pods with the built-in network",
    "kube-proxy-enabled":
      "run kube-proxy without the built-in network; leave this key out while `network.enabled` is true",
    encryption: "`wireguard`: [encrypt](../network.md#encryption) packets between the Pods of different nodes",
  },
  dns: {
    enabled: "run [CoreDNS](../features.md#dns)",
    "cluster-domain":
      "domain of Services, for kubelet and certificates; a later change breaks [name resolution](../features.md#dns) in running Pods",
    "service-ip":
      "address of the DNS server that kubelet gives to Pods, by default the tenth of `service-cidr`; fixed while `dns.enabled` is true",
    "upstream-nameservers":
      "name servers that [CoreDNS](../features.md#dns) asks, and those of Pods on nodes that have [none of their own](../network.md#name-servers-of-pods)",
  },
  ingress: {
    enabled: "pass HTTP from outside to Services by [`Ingress` objects](../features.md#ingress-and-gateway)",
    "default-tls-secret": "TLS Secret in `kube-system` for hosts without a certificate of their own",
    "enable-proxy-protocol": "take the visitor's address from the proxy protocol of a load balancer",
  },
  "load-balancer": {
    enabled: "give Services of type LoadBalancer [an address](../features.md#load-balancer)",
    cidrs: "the addresses: CIDRs, or ranges such as `10.0.0.10-10.0.0.20`",
    "l2-mode": "a node answers for each address in the network of the nodes",
    "l2-interfaces": "the interfaces that answer; all if empty",
    "bgp-mode": "the nodes tell a router of the addresses; needs the three keys below",
    "bgp-local-asn": "AS number of the nodes",
    "bgp-peer-address": "IPv4 address of the router",
    "bgp-peer-asn": "AS number of the router",
    "bgp-peer-port": "port of the router, up to 16384",
  },
  "local-storage": {
    enabled: "provide [volumes on the nodes' disks](../features.md#local-storage)",
    "local-path": "directory of the volumes on each node; fixed while `local-storage.enabled` is true",
    "reclaim-policy": "`Delete` or `Retain`; fixed while `local-storage.enabled` is true",
    default: "use them for claims without a StorageClass",
  },
  gateway: {
    enabled: "pass HTTP from outside to Services by [objects of the Gateway API](../features.md#ingress-and-gateway)",
  },
  "metrics-server": { enabled: "serve `kubectl top` and autoscalers" },
};

const shown = (value: unknown): string => {
  if (value === undefined || value === null || value === "") return "";
  return `\`${Array.isArray(value) ? `[${value.join(", ")}]` : String(value)}\``;
};

/** Keys of `cluster-config`, with the values that hold when a file does not name them. */
export function clusterKeyRows(): readonly (readonly string[])[] {
  const defaults: Record<string, Record<string, unknown> | undefined> = {
    ...toUserFacing(applyDefaults(emptyClusterConfig())),
    annotations: undefined,
    "cloud-provider": undefined,
  };
  const rows = Object.entries(clusterKeys).flatMap(([section, keys]) =>
    Object.entries<string>(keys).map(([key, meaning]) => [
      `\`${section}.${key}\``,
      shown(defaults[section]?.[key]),
      meaning,
    ]),
  );
  return [
    ...rows,
    ["`cloud-provider`", "", "`external` for a cloud controller manager; passed to Kubernetes"],
    ["`annotations`", "", "see [Annotations](#annotations)"],
  ];
}

type NodeFile = BootstrapConfig & ControlPlaneJoinConfig & WorkerJoinConfig;
type Described = Exclude<keyof NodeFile, `${string}-crt` | `${string}-key` | `extra-node-${string}-args`>;

const { apiserver, datastore, network } = applyDefaults(emptyClusterConfig());

const fileKeys: Readonly<Record<Described, readonly [initial: unknown, meaning: string]>> = {
  "cluster-config": ["", "the [keys above](#cluster-configuration)"],
  "pod-cidr": [network["pod-cidr"], "addresses of Pods; two ranges for dual-stack"],
  "service-cidr": [network["service-cidr"], "addresses of Services; two ranges for dual-stack"],
  "control-plane-taints": [
    "",
    "taints of control planes, for example `node-role.kubernetes.io/control-plane:NoSchedule`",
  ],
  "datastore-type": [datastore.type, "`sqlite`, `etcd` or `external`; see [datastore.md](../datastore.md)"],
  "datastore-servers": ["", "URLs of your own etcd or PostgreSQL"],
  "etcd-port": [datastore["etcd-port"], "port of the datastore for clients"],
  "etcd-peer-port": [datastore["etcd-peer-port"], "port between members of k8sd's own etcd"],
  "secure-port": [apiserver.port, "port of kube-apiserver, and of its proxy on workers"],
  "disable-rbac": [false, "allow every authenticated request"],
  "disable-system-tuning": [false, "leave the kernel settings as they are"],
  "extra-sans": ["", "additional names and addresses in the node's certificates"],
  "extra-node-config-files": [
    "",
    "files by name, written to `/var/snap/k8s/common/args/conf.d` for arguments that need one",
  ],
  "extra-node-containerd-config": ["", "merged into containerd's configuration"],
  "containerd-base-dir": ["", "directory below which containerd keeps all its files"],
};

const shapes = [bootstrapConfig.shape, controlPlaneJoinConfig.shape, workerJoinConfig.shape];
const filesWith = (key: string): readonly string[] => shapes.map((shape) => (key in shape ? "yes" : ""));

/** Keys of the files for a bootstrap and a join, apart from certificates. */
export function fileKeyRows(): readonly (readonly string[])[] {
  const programs = [...new Set(shapes.flatMap((shape) => Object.keys(shape)))].filter((key) => key.endsWith("-args"));
  return [
    ...Object.entries(fileKeys).map(([key, [initial, meaning]]) => [
      `\`${key}\``,
      shown(initial),
      meaning,
      ...filesWith(key),
    ]),
    ...programs.map((key) => [
      `\`${key}\``,
      "",
      "[arguments](#arguments-of-kubernetes-programs) of this program",
      ...filesWith(key),
    ]),
  ];
}

/** Pairs of certificate and key that a user can supply, as `NAME-crt` and `NAME-key`. */
export function certificateRows(): readonly (readonly string[])[] {
  const keys = new Set(shapes.flatMap((shape) => Object.keys(shape)));
  const row = (name: string, use: string) =>
    keys.has(`${name}-key`) ? [[`\`${name}\``, use, ...filesWith(`${name}-key`)]] : [];
  return [
    ...authorityTable.flatMap(({ name }) => row(name, "CA")),
    ...row("service-account", "signs service account tokens; has only a key"),
    ...certificateTable.flatMap(({ name, usages, suppliedUsages = usages }) => row(name, suppliedUsages.join(", "))),
  ];
}
