import { z } from "zod";
import { bounds, nanoseconds, text } from "./bounds.ts";

/** These become options of the `ceph` command, which splits them at spaces. */
const word = text.regex(/^[^\s"'\\]+$/, "must not be empty or contain spaces, quotes or backslashes");
const poolOrFileSystem = text.regex(/^[^-]/, "must not be empty or begin with a dash");

export const connectCephRequest = z.strictObject({
  fsid: z.string().regex(/^[\da-fA-F]{8}(-[\da-fA-F]{4}){3}-[\da-fA-F]{12}$/, "must be a UUID"),
  /** `host:port` */
  monitors: z.array(word).min(1).max(bounds.list),
  /** Without "client." */
  user: word,
  key: text.regex(/^[\w+/]{38,}={0,2}$/, "must be the key from a Ceph keyring"),
  /** The namespace of the CSI drivers. */
  namespace: text.min(1).default("ceph-csi"),
  "rbd-pool": poolOrFileSystem.optional(),
  /** Whether to create a missing pool. By default, only the default pool is created, because a name may have a typo. */
  "rbd-pool-auto-create": z.boolean().optional(),
  "fs-name": poolOrFileSystem.optional(),
  /** False for a node that cannot reach Ceph. */
  check: z.boolean().default(true),
  timeout: nanoseconds.default(0),
});
export type ConnectCephRequest = z.infer<typeof connectCephRequest>;

export const connectCephResponse = z.object({
  "storage-classes": z.array(z.string()),
  /** Checks that were skipped, and why a StorageClass was left out. */
  warnings: z.array(z.string()),
  /** Claims for these CSI drivers stay pending until they are installed. */
  "missing-drivers": z.array(z.string()),
});
export type ConnectCephResponse = z.infer<typeof connectCephResponse>;
