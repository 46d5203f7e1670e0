import {
  allConfigKeys,
  type BootstrapConfig,
  bootstrapConfig,
  type ControlPlaneJoinConfig,
  controlPlaneJoinConfig,
  type WorkerJoinConfig,
  workerJoinConfig,
} from "../../packages/api-types/src/index.ts";
import { applyNewClusterDefaults } from "../../packages/k8sd/src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../packages/k8sd/src/core/config/types.ts";
import { authorityTable } from "../../packages/k8sd/src/core/pki/authority-table.ts";
import { certificateTable } from "../../packages/k8sd/src/core/pki/certificate-table.ts";

const shown = (value: unknown): string => {
  if (value === undefined || value === null || value === "") return "";
  return `\`${Array.isArray(value) ? `[${value.join(", ")}]` : String(value)}\``;
};

/** Keys of `cluster-config`, with the values that hold when a file does not name them. */
export function clusterKeyRows(): readonly (readonly string[])[] {
  return allConfigKeys.map(({ path, default: always, newClusterDefault, meaning }) => [
    `\`${path}\``,
    newClusterDefault === undefined
      ? shown(always)
      : `${shown(newClusterDefault)}; ${shown(always) || "unset"} in clusters that are older than the key`,
    meaning,
  ]);
}

type NodeFile = BootstrapConfig & ControlPlaneJoinConfig & WorkerJoinConfig;
type Described = Exclude<keyof NodeFile, `${string}-crt` | `${string}-key` | `extra-node-${string}-args`>;

const { apiserver, datastore, network } = applyNewClusterDefaults(emptyClusterConfig());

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
  "public-address": [
    "",
    "[IP address or DNS name](../nodes.md#public-addresses) at which other networks reach the node",
  ],
  "behind-nat": [false, "join a worker that [accepts no connections](../network.md#workers-behind-nat)"],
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
