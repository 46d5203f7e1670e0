import { allConfigKeys } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { storedPath } from "./stored-keys.ts";
import type { ClusterConfig, Section } from "./types.ts";

type Leaf = { readonly [S in Section]: `${S}.${keyof ClusterConfig[S] & string}` }[Section];
export type Change = { readonly old: ClusterConfig; readonly next: ClusterConfig };

const staysEnabled = (feature: "dns" | "local-storage") => (change: Change) =>
  change.old[feature].enabled === true && (change.next[feature].enabled ?? true);

const always = () => true;

/** Values that cannot change once they are set: their name in errors, and the condition. */
const fixed: Partial<Record<Leaf, readonly [name: string, holds: (change: Change) => boolean]>> = {
  "certificates.ca-crt": ["CA certificate", always],
  "certificates.ca-key": ["CA key", always],
  "certificates.client-ca-crt": ["client CA certificate", always],
  "certificates.client-ca-key": ["client CA key", always],
  "certificates.front-proxy-ca-crt": ["front proxy CA certificate", always],
  "certificates.front-proxy-ca-key": ["front proxy CA key", always],
  "certificates.service-account-key": ["service account key", always],
  "certificates.k8sd-public-key": ["k8sd public key", always],
  "certificates.k8sd-private-key": ["k8sd private key", always],
  "datastore.type": ["datastore type", always],
  "datastore.etcd-ca-crt": ["etcd CA certificate", always],
  "datastore.etcd-ca-key": ["etcd CA key", always],
  "network.pod-cidr": ["pod CIDR", always],
  "network.service-cidr": ["service CIDR", always],
  "apiserver.port": ["kube-apiserver secure port", always],
  "datastore.etcd-port": ["etcd client port", always],
  "datastore.etcd-peer-port": ["etcd peer port", always],
  "kubelet.control-plane-taints": ["control-plane register with taints", always],
  "kubelet.cluster-dns": ["kubelet cluster DNS", staysEnabled("dns")],
  "local-storage.local-path": ["local storage path", staysEnabled("local-storage")],
  "local-storage.reclaim-policy": ["local storage reclaim policy", staysEnabled("local-storage")],
};

/** Throws when the key is set and may not get another value. */
export function refuseFixedKey(key: string, change: Change, isList: boolean): void {
  const rule = fixed[key as Leaf];
  if (rule?.[1](change)) throw cannotChange(rule[0], key, isList);
}

/** The names by which users know the stored keys. */
const userKeys: Readonly<Record<string, string>> = {
  ...Object.fromEntries(allConfigKeys.map((key) => [storedPath(key), key.path])),
  "network.pod-cidr": "pod-cidr",
  "network.service-cidr": "service-cidr",
  "apiserver.port": "secure-port",
  "datastore.etcd-port": "etcd-port",
  "datastore.etcd-peer-port": "etcd-peer-port",
  "datastore.type": "datastore.type",
};

const remedies: Readonly<Record<string, string>> = {
  "kubelet.cluster-dns": "Disable dns in the same or an earlier change.",
  "local-storage.local-path": "Disable local-storage first.",
  "local-storage.reclaim-policy": "Disable local-storage first.",
};

function cannotChange(name: string, leaf: string, isList: boolean): AppError {
  const reason = isList ? "value has changed" : "value cannot change";
  return new AppError("invalid", `prevented update of ${name}: ${reason}`, {
    field: userKeys[leaf] ?? leaf,
    remedy: remedies[leaf] ?? "It is decided when the cluster is bootstrapped.",
  });
}
