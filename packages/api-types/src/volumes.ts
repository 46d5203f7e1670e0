import { z } from "zod";
import { bounds, name, nanoseconds, text } from "./bounds.ts";

const bytes = z.int().min(0);

const listedVolume = z.object({
  /** Name of the PersistentVolume; absent for data that no PersistentVolume refers to. */
  name: z.string().optional(),
  /** `NAMESPACE/NAME` */
  claim: z.string().optional(),
  node: z.string(),
  path: z.string(),
  /** "former-copy": the source of a move, until a Pod runs on the new copy. "unclaimed": no PersistentVolume refers to it. */
  state: z.enum(["bound", "released", "moving", "former-copy", "unclaimed"]),
  /** "ext4", "xfs", or "directory" for a volume without a limit; absent while its node does not respond. */
  type: z.string().optional(),
  bytes: bytes.optional(),
  "used-bytes": bytes.optional(),
  "used-percent": z.int().optional(),
  problem: z.string().optional(),
});
export type ListedVolume = z.infer<typeof listedVolume>;

export const listVolumesResponse = z.object({ volumes: z.array(listedVolume) });
export type ListVolumesResponse = z.infer<typeof listVolumesResponse>;

export const removeVolumeRequest = z.strictObject({ node: name, path: text });
export type RemoveVolumeRequest = z.infer<typeof removeVolumeRequest>;

export const moveVolumesRequest = z.strictObject({
  /** `NAMESPACE/NAME` of a claim, its name if that is unique, or the name of a PersistentVolume. */
  claim: text.optional(),
  /** Instead of `claim`: moves the next volumes of this node. */
  from: name.optional(),
  /** Default: the node with the most free space on which the Pods can run. */
  to: name.optional(),
  timeout: nanoseconds.default(0),
});
export type MoveVolumesRequest = z.infer<typeof moveVolumesRequest>;

export const moveVolumesResponse = z.object({
  /** Claims that share a Pod move together. Empty when there was nothing to move. */
  moved: z.array(z.object({ claim: z.string(), from: z.string(), to: z.string() })),
  /** Why the source was not deleted yet. */
  kept: z.string().optional(),
});
export type MoveVolumesResponse = z.infer<typeof moveVolumesResponse>;

const fileSystem = z.enum(["ext4", "xfs"]);
export type VolumeFileSystem = z.infer<typeof fileSystem>;

export const createVolumeRequest = z.strictObject({
  /** The directory for the volume's files. */
  home: text,
  bytes,
  /** Default: the node chooses. */
  type: z.enum([...fileSystem.options, "directory"]).optional(),
  reserve: z.boolean(),
});
export type CreateVolumeRequest = z.infer<typeof createVolumeRequest>;

export const createVolumeResponse = z.object({
  /** The directory that Pods get. */
  path: z.string(),
  /** Why the volume has no limit or no reserved space. */
  note: z.string().optional(),
});
export type CreateVolumeResponse = z.infer<typeof createVolumeResponse>;

export const maintainVolumeRequest = z.strictObject({ path: text, bytes, reserve: z.boolean() });
export type MaintainVolumeRequest = z.infer<typeof maintainVolumeRequest>;

export const volumeUsage = z.object({
  type: z.enum([...fileSystem.options, "directory"]),
  /** Absent for a directory that was not measured. */
  "used-bytes": bytes.optional(),
  /** Absent for a directory. */
  "used-percent": z.int().optional(),
  "inodes-percent": z.int().optional(),
  /** True while kubelet has it mounted for a Pod. */
  "in-use": z.boolean(),
});
export type VolumeUsage = z.infer<typeof volumeUsage>;

export const inspectVolumesRequest = z.strictObject({
  /** `local-storage.local-path` */
  directory: text,
  paths: z.array(text).max(8 * bounds.list),
  /** Also adds up the files of directories. */
  measure: z.boolean(),
});
export type InspectVolumesRequest = z.infer<typeof inspectVolumesRequest>;

export const inspectVolumesResponse = z.object({
  /** Space that new volumes may take. */
  "free-bytes": bytes,
  /** By path. */
  volumes: z.record(z.string(), z.object({ usage: volumeUsage.optional(), problem: z.string().optional() })),
  /** The paths of the directory's other volumes. */
  others: z.array(z.string()),
});
export type InspectVolumesResponse = z.infer<typeof inspectVolumesResponse>;

export const volumePath = z.strictObject({ path: text });

/** A secret of one copy. Its holder may read the volume. */
const ticket = z.string().regex(/^[0-9a-f]{64}$/);

export const offerVolumeRequest = z.strictObject({ path: text, ticket });

/** Starts work on a volume, or reports its progress. The node ends work that nobody asks about. */
export const volumeJobRequest = z.strictObject({
  path: text,
  ticket,
  /** The name of a node from which the node fills the volume. Without it, the node computes the volume's checksum. */
  from: text.optional(),
});
export type VolumeJobRequest = z.infer<typeof volumeJobRequest>;

export const volumeJobResponse = z.object({ done: z.boolean(), bytes, checksum: z.string().optional() });
export type VolumeJobResponse = z.infer<typeof volumeJobResponse>;
