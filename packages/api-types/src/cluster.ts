import { z } from "zod";
import { bootstrapConfig } from "./bootstrap-config.ts";
import { document, name, nanoseconds, text, timestamp } from "./bounds.ts";
import { userFacingClusterConfig } from "./cluster-config.ts";
import { datastoreStatus } from "./datastore.ts";
import { featureStatus } from "./feature.ts";
import { liveness } from "./mesh.ts";
import { nodeStatus } from "./node.ts";

/** An observed condition of the cluster, which is a reason for being ready or not. */
export const condition = z.object({
  name: z.string(),
  ok: z.boolean(),
  /** Machine-readable reason, such as `NodeNotReady`. */
  reason: z.string(),
  message: z.string(),
  /** Set for a note: the node can be ready although the condition is not met. */
  harmless: z.literal(true).optional(),
  /** Set for a symptom: the name of the unmet condition that explains it. Follow that condition's advice. */
  "caused-by": z.string().optional(),
  "observed-at": timestamp,
});
export type Condition = z.infer<typeof condition>;

export const clusterStatus = z.object({
  /** Absent when false. */
  ready: z.literal(true).optional(),
  /** Control planes only. */
  members: z.array(nodeStatus).optional(),
  config: userFacingClusterConfig,
  datastore: datastoreStatus,
  dns: featureStatus,
  network: featureStatus,
  "load-balancer": featureStatus,
  ingress: featureStatus,
  gateway: featureStatus,
  "metrics-server": featureStatus,
  "local-storage": featureStatus,
  /** Beyond the contract: all nodes, as known to the answering node. */
  nodes: z
    .array(
      z.object({
        name: z.string(),
        role: z.enum(["control-plane", "worker"]),
        state: z.enum(["reserved", "joining", "active", "leaving"]),
        address: z.string(),
        "public-address": z.string().optional(),
        /** Liveness of its k8sd according to the mesh; absent without a mesh. */
        liveness: liveness.optional(),
        /** Time of the last message from this node. */
        "last-contact": timestamp.optional(),
      }),
    )
    .optional(),
  /** Beyond the contract: time at which the answering node received the list of nodes; absent when it read the ledger. */
  "heard-at": timestamp.optional(),
  /** Beyond the contract: enough members of etcd respond for the cluster to survive the failure of one more. */
  "high-availability": z.boolean().optional(),
  /** Beyond the contract: the reasons for the value of `ready`. */
  conditions: z.array(condition).optional(),
});
export type ClusterStatus = z.infer<typeof clusterStatus>;

export const highAvailability = z.object({ "high-availability": z.boolean() });

export const getClusterStatusResponse = z.object({ status: clusterStatus });
export type GetClusterStatusResponse = z.infer<typeof getClusterStatusResponse>;

export const bootstrapRequest = z.strictObject({
  name: name.default(""),
  address: text.default(""),
  /** Beyond the contract: may also be a YAML document as text, as for `k8s bootstrap --file`. */
  config: z.union([bootstrapConfig, document]).default({}),
  /** 0 for the daemon's maximum. */
  timeout: nanoseconds.default(0),
});
export type BootstrapRequest = z.infer<typeof bootstrapRequest>;

export const joinRequest = z.strictObject({
  name: name.default(""),
  address: text.default(""),
  token: z
    .string()
    .max(64 * 1024)
    .default(""),
  /** A YAML or JSON document as text; "" for the defaults. */
  config: document.default(""),
  timeout: nanoseconds.default(0),
});
export type JoinRequest = z.infer<typeof joinRequest>;

export const removeNodeRequest = z.strictObject({
  name: name.default(""),
  force: z.boolean().default(false),
  timeout: nanoseconds.default(0),
});
export type RemoveNodeRequest = z.infer<typeof removeNodeRequest>;

/** Removes this node from its cluster. */
export const leaveRequest = z.strictObject({
  /** Leaves without the cluster's consent, for example when it does not exist any more. */
  force: z.boolean().default(false),
  timeout: nanoseconds.default(0),
});
export type LeaveRequest = z.infer<typeof leaveRequest>;

export const leaveResponse = z.object({
  /** Directories with files that were there before the node, or that cannot be deleted. */
  left: z.array(z.string()).optional(),
});
export type LeaveResponse = z.infer<typeof leaveResponse>;

export const workerInfoRequest = z.strictObject({ address: text.default("") });
export type WorkerInfoRequest = z.infer<typeof workerInfoRequest>;

/** The contract mixes the styles of keys. */
export const workerInfoResponse = z.object({
  ca: z.string().optional(),
  "client-ca": z.string().optional(),
  apiServers: z.array(z.string()),
  kubeletClientCert: z.string(),
  kubeletClientKey: z.string(),
  kubeProxyClientCert: z.string(),
  kubeProxyClientKey: z.string(),
  podCIDR: z.string(),
  serviceCIDR: z.string(),
  clusterDNS: z.string().optional(),
  clusterDomain: z.string().optional(),
  cloudProvider: z.string().optional(),
  kubeletCrt: z.string().optional(),
  kubeletKey: z.string().optional(),
  k8sdPublicKey: z.string().optional(),
  annotations: z.record(z.string(), z.string()).optional(),
  /** Absent when false. */
  "kube-proxy-enabled": z.boolean().optional(),
});
export type WorkerInfoResponse = z.infer<typeof workerInfoResponse>;
