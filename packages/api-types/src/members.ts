import { z } from "zod";
import { bounds, meshPeer, name, pem, text, textList } from "./bounds.ts";
import { clusterRole } from "./node.ts";
import { operationEvent } from "./operation.ts";
import { recoveryRecord } from "./recovery.ts";

/** A node's record in the ledger. */
export const member = z.object({
  id: z.string(),
  name: z.string(),
  addresses: z.array(z.string()),
  /** `ip:port` of its k8sd. */
  "k8sd-address": z.string(),
  /** IP address or DNS name at which nodes in other networks reach it. */
  "public-address": z.string().optional(),
  role: clusterRole,
  state: z.enum(["reserved", "joining", "active", "leaving", "removed"]),
  /** The node's ranges for Pod addresses. */
  "pod-cidrs": z.array(z.string()),
  /** SHA-256 of the public key (SPKI, DER), in lower case hex. */
  key: z.string(),
  /** Peer ID in the mesh. */
  "mesh-peer": z.string().optional(),
  /** Time of the last change of `state`. Milliseconds since the Unix epoch. */
  "changed-at": z.number().optional(),
});
export type ClusterMember = z.infer<typeof member>;

export const listMembersResponse = z.object({
  members: z.array(member),
  /** Addresses of the cluster's API servers. */
  "api-servers": z.array(z.string()),
  /** Engine of the cluster's datastore. */
  "datastore-type": z.string().optional(),
  /** The stored configuration of the cluster, with its version. */
  "cluster-config": z.object({ epoch: z.number(), revision: z.number(), config: z.unknown() }).optional(),
});
export type ListMembersResponse = z.infer<typeof listMembersResponse>;

/** Reserves a place in the cluster for the calling node. Its client certificate proves its key and thereby its ID. */
export const reserveRequest = z.strictObject({
  secret: z.string().max(256),
  name,
  role: z.enum(["control-plane", "worker"]),
  addresses: textList.min(1).max(4),
  "k8sd-address": text,
  "public-address": text.optional(),
  /** The worker accepts no connections. The cluster ignores its addresses and gives it others. */
  "behind-nat": z.literal(true).optional(),
  "mesh-peer": meshPeer.optional(),
  /** A part of the node's record, whose size the mesh limits. */
  versions: z
    .record(z.string().max(64), z.string().max(256))
    .refine((map) => Object.keys(map).length <= 16, "must have at most 16 entries")
    .refine((map) => JSON.stringify(map).length <= 2048, "must have at most 2048 characters")
    .default({}),
  /** Certificate signing requests of a worker, by the certificate's name, such as `kubelet`. */
  requests: z
    .record(z.string().max(64), pem)
    .refine((map) => Object.keys(map).length <= 8, "must have at most 8 entries")
    .default({}),
});
export type ReserveRequest = z.infer<typeof reserveRequest>;

/** Prepares the cluster for the node before the reservation, for example by a migration to etcd. Repeated until `ready`. */
export const prepareRequest = reserveRequest.extend({
  /** ID of the join. A failed preparation is not repeated for the same join. */
  attempt: z.string().max(128),
});
export type PrepareRequest = z.infer<typeof prepareRequest>;

export const prepareResponse = z.object({
  /** False while the preparation is running. */
  ready: z.boolean(),
  /** Steps of the preparation so far. */
  events: z.array(operationEvent),
});
export type PrepareResponse = z.infer<typeof prepareResponse>;

export const reserveResponse = z.object({
  id: z.string(),
  cluster: z.object({ id: z.string(), epoch: z.number(), recovery: recoveryRecord.optional() }),
  /** Counts the node's memberships in this cluster, from 1. */
  incarnation: z.number(),
  /** The stored configuration of the cluster. */
  config: z.unknown(),
  "pod-cidrs": z.array(z.string()),
  members: z.array(member),
  "api-servers": z.array(z.string()),
  /** Certificates by configuration key. Control planes also get the private keys. */
  pki: z.record(z.string(), z.string()),
  /** Decrypts the cluster's secrets; only for control planes. Base64. */
  "seal-key": z.string().max(bounds.text).optional(),
  /** The answering node's clock, milliseconds since the Unix epoch. */
  now: z.number(),
});
export type ReserveResponse = z.infer<typeof reserveResponse>;

/** A TCP port of a node on which another one connects to it. */
export const neededPort = z.object({
  node: z.string(),
  address: z.string(),
  /** Further IP addresses or DNS names of the node. The port has to be open at one of them, or at `address`. */
  fallbacks: z.array(z.string()).optional(),
  port: z.number(),
  program: z.string(),
  /** True when the answering control plane can connect to it, so that a refusal elsewhere comes from a firewall. */
  open: z.boolean().optional(),
});
export type NeededPort = z.infer<typeof neededPort>;

/** A node that wants to join describes itself. A member is known by its key. */
export const checkPortsRequest = z.strictObject({ join: reserveRequest.optional() });
export type CheckPortsRequest = z.infer<typeof checkPortsRequest>;

export const checkPortsResponse = z.object({
  /** Name of the answering control plane. */
  from: z.string(),
  /** The address that the request came from. */
  source: z.string().optional(),
  /** Ports of the asking node that are closed for the answering one. */
  closed: z.array(neededPort),
  /** Ports of control planes that the asking node has to reach itself. */
  needed: z.array(neededPort),
  /** Ranges of the cluster. A joining node must not use them for other purposes. */
  network: z
    .object({
      enabled: z.boolean().optional(),
      "pod-cidr": z.string().optional(),
      "service-cidr": z.string().optional(),
    })
    .optional(),
});
export type CheckPortsResponse = z.infer<typeof checkPortsResponse>;

/** Membership of the calling node, which its key identifies. */
export const membershipResponse = z.object({
  state: z.enum(["unknown", "reserved", "joining", "active", "leaving", "removed"]),
  /** Epoch of the answering node's data. */
  epoch: z.number(),
  /** ID of the recovery that started this epoch. */
  recovery: z.string().optional(),
  /** The membership that `state` describes, counted from 1; 0 for an unknown node. */
  incarnation: z.number(),
});
export type MembershipResponse = z.infer<typeof membershipResponse>;

/** Members that the answering control plane considers dead, and for how long. */
export const deadMembersResponse = z.object({ members: z.array(z.object({ id: z.string(), "dead-ms": z.number() })) });
export type DeadMembersResponse = z.infer<typeof deadMembersResponse>;

/** Changes the state of the calling node's reservation or membership. */
export const advanceRequest = z.strictObject({
  action: z.enum(["begin", "renew", "commit", "release", "leave"]),
  /** For a leaving worker that has no Pods any more: skips the drain. */
  force: z.boolean().optional(),
});
export type AdvanceRequest = z.infer<typeof advanceRequest>;
