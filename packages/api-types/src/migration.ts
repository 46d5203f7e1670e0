import { z } from "zod";
import { nanoseconds, textList, timestamp } from "./bounds.ts";
import { operationEvent } from "./operation.ts";
import { suppliedPem } from "./pem.ts";

const secret = suppliedPem.optional();

/** A node with a copy of the cluster's data. */
export const datastoreMember = z.object({
  name: z.string(),
  address: z.string(),
  role: z.enum(["voter", "learner"]),
  /** Why the member does not answer. The following fields are absent then. */
  problem: z.string().optional(),
  version: z.string().optional(),
  leader: z.boolean().optional(),
  /** Number of changes that this member has not applied yet. */
  behind: z.number().optional(),
  /** Size of the file, used part of it, and maximum, in bytes. */
  size: z.number().optional(),
  "size-in-use": z.number().optional(),
  quota: z.number().optional(),
  alarms: z.array(z.string()).optional(),
  /** Time of the last defragmentation by k8sd. */
  "last-defragmented": timestamp.optional(),
});
export type DatastoreMember = z.infer<typeof datastoreMember>;

/** IDs of the keys that encrypt the cluster's secrets. */
export const sealKeyState = z.object({
  id: z.string(),
  /** The new key, which replaces the current key as soon as all control planes have it. */
  coming: z.string().optional(),
  /** The old key, which is deleted when no secret uses it any more. */
  leaving: z.string().optional(),
  /** Names of the control planes that are not ready for the next step. */
  "waiting-for": z.array(z.string()),
});
export type SealKeyState = z.infer<typeof sealKeyState>;

/** Base64. */
export const sealKeysResponse = z.object({ keys: z.array(z.string().max(64)).max(16) });
export type SealKeysResponse = z.infer<typeof sealKeysResponse>;

export const datastoreReport = z.object({
  engine: z.enum(["sqlite", "etcd", "external"]),
  endpoints: z.array(z.string()),
  /** Why the datastore does not answer. Its version, revision and size are absent then. */
  problem: z.string().optional(),
  version: z.string().optional(),
  revision: z.number().optional(),
  /** Size on disk and used part of it, in bytes. */
  size: z.number().optional(),
  "size-in-use": z.number().optional(),
  alarms: z.array(z.string()),
  /** Why the datastore does not accept writes, and the remedy. */
  fault: z.string().optional(),
  /** Names the members of etcd that do not work while the others have a quorum. */
  degraded: z.string().optional(),
  /** A quota or disk that is nearly full. */
  warnings: z.array(z.string()).optional(),
  members: z.array(datastoreMember),
  "seal-key": sealKeyState.optional(),
  /** Current step of a running migration. */
  migration: operationEvent.optional(),
});
export type DatastoreReport = z.infer<typeof datastoreReport>;

export const migrateRequest = z.strictObject({
  to: z.enum(["sqlite", "etcd", "external"]),
  /** Only for an external datastore, as in a bootstrap configuration. The URLs may contain a password. */
  "datastore-servers": textList.default([]),
  "datastore-ca-crt": secret,
  "datastore-client-crt": secret,
  "datastore-client-key": secret,
  timeout: nanoseconds.default(0),
});
export type MigrateRequest = z.infer<typeof migrateRequest>;

export const migrateResponse = z.object({
  from: z.string(),
  to: z.string(),
  /** Start and duration of the pause for writes. */
  "paused-at": timestamp.optional(),
  "pause-ms": z.number().optional(),
});
export type MigrateResponse = z.infer<typeof migrateResponse>;
