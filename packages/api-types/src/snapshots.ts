import { z } from "zod";
import { bounds, name, nanoseconds, text, timestamp } from "./bounds.ts";
import { suppliedPem } from "./pem.ts";

export const snapshotKeyRequest = z.strictObject({
  /** Replaces an existing key. */
  replace: z.boolean().default(false),
});
export type SnapshotKeyRequest = z.infer<typeof snapshotKeyRequest>;

export const snapshotKeyResponse = z.object({
  /** The administrator's key. It is returned only once. */
  key: z.string(),
  id: z.string(),
});
export type SnapshotKeyResponse = z.infer<typeof snapshotKeyResponse>;

/** A snapshot in a directory or store. */
export const snapshot = z.object({
  name: z.string(),
  path: z.string(),
  bytes: z.int(),
  /** Header of the file; absent when it is not readable. */
  content: z
    .object({
      created: timestamp,
      cluster: z.string(),
      epoch: z.int(),
      node: z.string(),
      engine: z.enum(["sqlite", "etcd", "external"]),
      revision: z.int(),
      keys: z.int(),
      versions: z.record(z.string(), z.string()),
      /** ID of the key that decrypts the snapshot. */
      key: z.string(),
      /** `manual`, `rotating` (saved with `keep`), `scheduled` or `upgrade`. Earlier releases recorded none. */
      origin: z.string().optional(),
    })
    .optional(),
  /** Why the header is not readable. */
  problem: z.string().optional(),
});
export type Snapshot = z.infer<typeof snapshot>;

/** A bucket in an S3-compatible store. */
const storePlace = z.strictObject({
  /** The bucket is the first segment of the path, not a subdomain. */
  url: z.url({ protocol: /^https?$/ }).max(bounds.text),
  bucket: z.string().regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, "must be the name of a bucket"),
  /** Prefix of the object names. */
  prefix: text.default(""),
  region: name.default("us-east-1"),
});

/** The bucket with its credentials. */
const snapshotStore = storePlace.extend({
  "access-key-id": name.min(1),
  "secret-access-key": name.min(1),
  ca: suppliedPem.default(""),
});
export type SnapshotStore = z.infer<typeof snapshotStore>;

export const listSnapshotsRequest = z.strictObject({
  /** "" for the node's snapshot directory. */
  directory: text.default(""),
  /** Lists the cluster's store instead of a directory. */
  store: z.boolean().default(false),
  /** Lists this store instead, also on a machine without a cluster. */
  at: snapshotStore.optional(),
});
export type ListSnapshotsRequest = z.infer<typeof listSnapshotsRequest>;

export const listSnapshotsResponse = z.object({ directory: z.string(), snapshots: z.array(snapshot) });
export type ListSnapshotsResponse = z.infer<typeof listSnapshotsResponse>;

export const saveSnapshotRequest = z.strictObject({
  directory: text.default(""),
  /** Saves to the cluster's store instead of a directory. */
  store: z.boolean().default(false),
  /** Number of snapshots to keep there, among those that were saved with `keep`; 0 for all. */
  keep: z.int().min(0).max(100_000).default(0),
  timeout: nanoseconds.default(0),
});
export type SaveSnapshotRequest = z.infer<typeof saveSnapshotRequest>;

export const fetchSnapshotRequest = z.strictObject({
  /** Name from the list of snapshots. */
  name: text.min(1),
  /** Directory for the file; "" for the node's snapshot directory. */
  directory: text.default(""),
  /** Absent for the cluster's store. */
  at: snapshotStore.optional(),
  timeout: nanoseconds.default(0),
});
export type FetchSnapshotRequest = z.infer<typeof fetchSnapshotRequest>;

export const setSnapshotStoreRequest = z.strictObject({
  /** Absent to remove the store from the configuration. */
  store: snapshotStore.optional(),
});
export type SetSnapshotStoreRequest = z.infer<typeof setSnapshotStoreRequest>;

export const snapshotStoreStatus = z.object({ store: storePlace.extend({ "access-key-id": z.string() }).optional() });
export type SnapshotStoreStatus = z.infer<typeof snapshotStoreStatus>;

export const snapshotScheduleRequest = z.strictObject({
  /** Interval between the starts of two saves; 0 to stop the schedule. */
  every: nanoseconds,
  /** Number of scheduled snapshots to keep there; 0 for all. */
  keep: z.int().min(0).max(100_000).default(0),
  directory: text.default(""),
  /** Saves to the cluster's store instead of a directory. */
  store: z.boolean().default(false),
});
export type SnapshotScheduleRequest = z.infer<typeof snapshotScheduleRequest>;

export const snapshotScheduleStatus = z.object({
  /** Absent without a schedule. */
  schedule: z
    .object({ every: nanoseconds, keep: z.int(), directory: z.string(), store: z.boolean(), node: z.string() })
    .optional(),
  last: timestamp.optional(),
  path: z.string().optional(),
  /** Time and reason of the last failure since `last`. */
  failed: timestamp.optional(),
  error: z.string().optional(),
  next: timestamp.optional(),
});
export type SnapshotScheduleStatus = z.infer<typeof snapshotScheduleStatus>;

export const restorePlanRequest = z.strictObject({
  /** Path on the answering node. */
  path: text.min(1),
  /** Content of the administrator's key file. */
  key: text.min(1),
  /** Only for a machine without a cluster; "" for the snapshot's engine. */
  engine: z.enum(["", "sqlite", "etcd"]).default(""),
  name: name.default(""),
  address: text.default(""),
});
export type RestorePlanRequest = z.infer<typeof restorePlanRequest>;

export const restorePlan = z.object({
  /** `in-place` on a control plane of the cluster, `new` on a machine that becomes a control plane. */
  mode: z.enum(["new", "in-place"]),
  node: z.string(),
  engine: z.enum(["sqlite", "etcd"]),
  /** The new epoch. */
  epoch: z.int(),
  created: timestamp,
  cluster: z.string(),
  /** Origin of the snapshot. */
  from: z.object({ node: z.string(), engine: z.string(), revision: z.int(), epoch: z.int() }),
  keys: z.int(),
  /** Names of the workers that stay, and of the control planes that are removed. */
  kept: z.array(z.string()),
  removed: z.array(z.string()),
  /** Names of the workers that were removed after the snapshot, and stay removed. */
  "removed-since": z.array(z.string()).optional(),
  /** Directory for the node's current data. */
  backup: z.string().optional(),
  /** Reason against the restore, if any. */
  refusal: z.object({ message: z.string(), remedy: z.string(), forceable: z.boolean() }).optional(),
});
export type RestorePlan = z.infer<typeof restorePlan>;

export const restoreRequest = restorePlanRequest.extend({
  /** Restores even if other control planes answer or keys of Secrets are missing. */
  force: z.boolean().default(false),
  timeout: nanoseconds.default(0),
});
export type RestoreRequest = z.infer<typeof restoreRequest>;

export const restoreResponse = z.object({ node: z.string(), epoch: z.int(), backup: z.string().optional() });
export type RestoreResponse = z.infer<typeof restoreResponse>;
