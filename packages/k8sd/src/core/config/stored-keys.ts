import { allConfigKeys, type ConfigKey, type ConfigValues, splitPath } from "@k8sd/api-types";
import { z } from "zod";

export interface StoredKey {
  readonly schema: z.ZodType;
  readonly default?: unknown;
  readonly newClusterDefault?: unknown;
  readonly nullable?: true;
}

const text = { schema: z.string() };
const list = { schema: z.array(z.string()) };
const integer = { schema: z.int() };

/**
 * The certificates and the key for an external etcd, once they were changed. Until then, control planes have them in files
 * only.
 */
const sealedAccess = z.object({
  /** Differs when one of them differs, and stays when they are sealed with another key. */
  id: z.string(),
  ca: z.boolean(),
  "client-certificate": z.boolean(),
  sealed: z.string(),
});
export type SealedAccess = z.infer<typeof sealedAccess>;

/** Stored keys that `k8s set` does not know: the bootstrap file or k8sd decides them. The others are in `configKeys`. */
export const internalKeys = {
  "certificates.ca-crt": text,
  "certificates.ca-key": text,
  "certificates.client-ca-crt": text,
  "certificates.client-ca-key": text,
  "certificates.front-proxy-ca-crt": text,
  "certificates.front-proxy-ca-key": text,
  "certificates.service-account-key": text,
  "certificates.apiserver-to-kubelet-client-crt": text,
  "certificates.apiserver-to-kubelet-client-key": text,
  "certificates.admin-client-crt": text,
  "certificates.admin-client-key": text,
  "certificates.k8sd-public-key": text,
  "certificates.k8sd-private-key": text,

  "datastore.type": { ...text, default: "sqlite" },
  "datastore.external-servers": list,
  "datastore.external-ca-crt": text,
  "datastore.external-client-crt": text,
  "datastore.external-client-key": text,
  "datastore.external-access": { schema: sealedAccess },
  "datastore.etcd-ca-crt": text,
  "datastore.etcd-ca-key": text,
  "datastore.etcd-apiserver-client-crt": text,
  "datastore.etcd-apiserver-client-key": text,
  // etcd's ports are set for every datastore, because the cluster can move to etcd later.
  "datastore.etcd-port": { ...integer, default: 2379 },
  "datastore.etcd-peer-port": { ...integer, default: 2380 },

  "apiserver.port": { ...integer, default: 6443 },
  "apiserver.authorization-mode": { ...text, default: "Node,RBAC" },
  /** Names and addresses in the certificates of all API servers, added after the bootstrap. */
  "apiserver.extra-sans": list,
  /** Names that were removed again. Some of them are also in the configuration of a node. */
  "apiserver.removed-sans": list,
  /** Set by a bootstrap or by `k8s secrets enable`, once all control planes have the keys. */
  "apiserver.encrypt-secrets": { schema: z.boolean() },

  "kubelet.control-plane-taints": list,

  "network.pod-cidr": { ...text, default: "10.1.0.0/16" },
  "network.service-cidr": { ...text, default: "10.152.183.0/24" },

  /** The entries of the user's `load-balancer.cidrs` that are ranges. */
  "load-balancer.ranges": { schema: z.array(z.object({ start: z.string(), stop: z.string() })), default: [] },
} as const satisfies Readonly<Record<string, StoredKey>>;

/** Without the limits of requests, so that a node can read what another release has stored. */
const valueSchemas: { readonly [Type in keyof ConfigValues]: z.ZodType<ConfigValues[Type]> } = {
  boolean: z.boolean(),
  integer: integer.schema,
  string: text.schema,
  list: list.schema,
  annotations: z.record(z.string(), z.string()),
};

export const storedPath = (key: ConfigKey): string => key.stored ?? key.path;

/** The released order of the stored JSON, by key or section. Keys that are not named here follow in the order of the tables. */
const releasedOrder = [
  "certificates",
  "datastore",
  "apiserver",
  "kubelet.cloud-provider",
  "kubelet.cluster-dns",
  "kubelet",
  "network.enabled",
  "network.pod-cidr",
  "network.service-cidr",
  "dns",
  "ingress",
  "load-balancer.enabled",
  "load-balancer.cidrs",
  "load-balancer.ranges",
  "gateway",
];

function rank(path: string): number {
  const at = releasedOrder.findIndex((entry) => entry === path || entry === splitPath(path)[0]);
  return at === -1 ? releasedOrder.length : at;
}

/** All stored keys by their path. */
export const storedKeys: readonly (readonly [path: string, key: StoredKey])[] = [
  ...allConfigKeys.map((key) => [storedPath(key), { ...key, schema: valueSchemas[key.type] }] as const),
  ...Object.entries(internalKeys),
].sort(([a], [b]) => rank(a) - rank(b));
