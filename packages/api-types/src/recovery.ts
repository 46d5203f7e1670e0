import { z } from "zod";
import { nanoseconds } from "./bounds.ts";

/** The recovery that started an epoch after the first epoch. */
export const recoveryRecord = z.object({
  id: z.string(),
  /** Name of the node whose data was kept. */
  by: z.string(),
  /** Term and index of the last log entry in that data. */
  term: z.number(),
  index: z.number(),
  /** Milliseconds since the Unix epoch. */
  at: z.number(),
});

/** A control plane's copy of the cluster's data. */
export const datastoreCopy = z.object({
  id: z.string(),
  name: z.string(),
  cluster: z.object({ id: z.string(), epoch: z.int(), recovery: recoveryRecord.optional() }),
  addresses: z.array(z.string()),
  engine: z.enum(["sqlite", "etcd", "external"]),
  /** Last entry of the log; absent without a log. */
  log: z.object({ term: z.number(), index: z.number() }).optional(),
  /** Why etcd cannot use this copy; absent when it can. */
  loss: z.string().optional(),
  /** True when the datastore has a quorum. */
  quorum: z.boolean(),
  /** True while the data is being replaced with another control plane's copy. */
  rejoining: z.boolean(),
  /** The answering node's clock, milliseconds since the Unix epoch. */
  now: z.number(),
});
export type DatastoreCopy = z.infer<typeof datastoreCopy>;

/** The fields that are known without asking the datastore. */
export const clusterEpoch = datastoreCopy.pick({ id: true, name: true, cluster: true, rejoining: true });
export type ClusterEpoch = z.infer<typeof clusterEpoch>;

/** A control plane in the plan of a recovery. */
export const recoveryMember = z.object({
  name: z.string(),
  address: z.string(),
  self: z.boolean(),
  /** Absent when the control plane did not answer. */
  log: z.object({ term: z.number(), index: z.number() }).optional(),
  /** Why its data is not considered. */
  problem: z.string().optional(),
});
export type RecoveryMember = z.infer<typeof recoveryMember>;

export const recoveryPlan = z.object({
  /** Name of the answering node, whose data is kept. */
  keeps: z.string(),
  epoch: z.object({ from: z.int(), to: z.int() }),
  members: z.array(recoveryMember),
  /** Names of the control planes whose data will be replaced when they answer again. */
  rejoin: z.array(z.string()),
  /** Directory for the node's current data. */
  backup: z.string(),
  /** Reason against the recovery, if any. */
  refusal: z.object({ message: z.string(), remedy: z.string(), forceable: z.boolean() }).optional(),
});
export type RecoveryPlan = z.infer<typeof recoveryPlan>;

export const recoverRequest = z.strictObject({
  /** Recovers even if another node has newer data or the majority may return. */
  force: z.boolean().default(false),
  timeout: nanoseconds.default(0),
});
export type RecoverRequest = z.infer<typeof recoverRequest>;

export const recoverResponse = z.object({
  epoch: z.int(),
  backup: z.string(),
  rejoin: z.array(z.string()),
});
export type RecoverResponse = z.infer<typeof recoverResponse>;
