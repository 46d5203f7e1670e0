import { type ConfigValues, type configKeys, nestPaths, type Sections } from "@k8sd/api-types";
import { z } from "zod";
import { type internalKeys, storedKeys } from "./stored-keys.ts";

export type { SealedAccess } from "./stored-keys.ts";

type UserKeys = typeof configKeys;

/** Both tables by stored path. */
type Keys = typeof internalKeys & {
  [Path in keyof UserKeys as UserKeys[Path] extends { stored: infer Stored extends string }
    ? Stored
    : Path]: UserKeys[Path];
};

type ValueOf<Key> = Key extends { type: keyof ConfigValues }
  ? ConfigValues[Key["type"]]
  : Key extends { schema: z.ZodType<infer Value> }
    ? Value
    : never;

/**
 * The stored configuration of the cluster. Absent values are undecided, which differs from false, "" and 0. All
 * sections exist.
 */
export type ClusterConfig = Sections<{ -readonly [Path in keyof Keys]?: ValueOf<Keys[Path]> | undefined }> & {
  annotations?: ConfigValues["annotations"] | undefined;
};

/** A configuration with all defaults applied. */
export type ResolvedClusterConfig = ClusterConfig &
  Sections<{
    -readonly [Path in keyof Keys as Keys[Path] extends { default: unknown } ? Path : never]: ValueOf<Keys[Path]>;
  }>;

/** The schema and its type derive from the same tables, which the compiler cannot follow. */
export const clusterConfig = z.object(
  nestPaths(
    storedKeys.map(([path, { schema }]) => [path, schema.optional()]),
    (section) => z.object(section).default({}),
  ),
) as z.ZodType as z.ZodType<ClusterConfig>;

export const emptyClusterConfig = (): ClusterConfig => clusterConfig.parse({});

export type Section = Exclude<keyof ClusterConfig, "annotations">;
export const sections = Object.keys(emptyClusterConfig()) as readonly Section[];

/** Adds the sections that the release which stored a configuration did not know. Unlike the schema, it keeps unknown keys. */
export function withAllSections(stored: ClusterConfig): ClusterConfig {
  const missing = sections.filter((section) => !(section in stored));
  return missing.length === 0 ? stored : { ...stored, ...Object.fromEntries(missing.map((section) => [section, {}])) };
}

export const datastoreTypes = ["sqlite", "etcd", "external"] as const;

export const nodeServices = [
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "kube-proxy",
  "kubelet",
  "containerd",
  "etcd",
  "k8s-apiserver-proxy",
] as const;
export type NodeService = (typeof nodeServices)[number];

/** A node's own configuration, which is not stored for the cluster. */
export interface NodeConfig {
  /** IP address or DNS name at which other networks reach the node. */
  readonly publicAddress?: string | undefined;
  readonly extraSans: readonly string[];
  readonly disableSystemTuning: boolean;
  readonly containerdBaseDir: string | undefined;
  /** Contents by file name. */
  readonly extraFiles: Readonly<Record<string, string>>;
  /** Flags that override the defaults; null deletes a flag. */
  readonly extraArgs: Readonly<Partial<Record<NodeService, Readonly<Record<string, string | null>>>>>;
  readonly containerdConfig: Readonly<Record<string, unknown>>;
  /**
   * Certificates and keys that the user supplied for this node, by their configuration key, such as `apiserver-crt`.
   */
  readonly certificates: Readonly<Record<string, string>>;
}
