import { configKeys, nestPaths } from "@k8sd/api-types";
import { internalKeys, type StoredKey, storedKeys } from "./stored-keys.ts";
import { type ClusterConfig, type ResolvedClusterConfig, sections } from "./types.ts";

export const defaultPorts = {
  apiserver: internalKeys["apiserver.port"].default,
  etcd: internalKeys["datastore.etcd-port"].default,
  etcdPeer: internalKeys["datastore.etcd-peer-port"].default,
  kubelet: 10_250,
} as const;

/** Fills in the values that the user left open. */
export function applyDefaults(config: ClusterConfig): ResolvedClusterConfig {
  return resolve(config, (key) => key.default);
}

/** Fills in the values of a cluster that is being bootstrapped. They are stored, so later releases do not change them. */
export function applyNewClusterDefaults(config: ClusterConfig): ResolvedClusterConfig {
  return resolve(config, (key) => key.newClusterDefault ?? key.default);
}

/** Gives keys that are newer than the cluster their defaults. Unlike `applyDefaults`, it keeps an empty list as it is. */
export function withDeclaredDefaults(config: ClusterConfig): ClusterConfig {
  return fill(config, (key) => (key.nullable ? undefined : key.default));
}

function resolve(config: ClusterConfig, defaultOf: (key: StoredKey) => unknown): ResolvedClusterConfig {
  const resolved = fill(config, defaultOf) as ResolvedClusterConfig;
  const { network, dns } = resolved;
  // Two defaults depend on more than the absence of their key.
  network["kube-proxy-enabled"] = config.network["kube-proxy-enabled"] ?? !network.enabled;
  if (dns["upstream-nameservers"].length === 0) {
    dns["upstream-nameservers"] = [...configKeys["dns.upstream-nameservers"].default];
  }
  return resolved;
}

/** Returns new sections, which the caller may change. */
function fill(config: ClusterConfig, defaultOf: (key: StoredKey) => unknown): ClusterConfig {
  const defaults = structuredClone(nestPaths(storedKeys.map(([path, key]) => [path, defaultOf(key)])));
  const filled = sections.map((name) => [name, { ...(defaults[name] as object), ...defined(config[name] ?? {}) }]);
  return { ...config, ...Object.fromEntries(filled) };
}

type Defined<T> = { [K in keyof T]?: Exclude<T[K], undefined> };

/** Removes keys with the value undefined, so that spreading the result keeps defaults. */
export function defined<T extends object>(values: T): Defined<T> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Defined<T>;
}
