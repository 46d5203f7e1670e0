import type { Revision } from "@k8sd/datastore/client/datastore.ts";
import type { Role } from "../components/component.ts";
import type { ClusterConfig } from "../config/types.ts";
import type { Stored } from "./store.ts";

/** The cluster itself. A new epoch begins when it is recovered without a quorum. */
export interface ClusterRecord {
  readonly id: string;
  readonly epoch: number;
  /** Milliseconds since the Unix epoch. */
  readonly createdAt: number;
  /** How this epoch began; absent in the first. */
  readonly recovery?: RecoveryRecord;
}

/** Distinguishes two recoveries that began the same epoch, so that all nodes choose the same one. */
export interface RecoveryRecord {
  readonly id: string;
  /** Name of the node whose copy of the data was used. */
  readonly by: string;
  /** Raft term and index of that copy's last entry. */
  readonly term: number;
  readonly index: number;
  readonly at: number;
}

export type MemberState =
  /** A token and the name are reserved for the node; nothing else exists. */
  | "reserved"
  /** The node has its certificates and is setting itself up. */
  | "joining"
  | "active"
  /** Everything derived from the record is being deleted. */
  | "leaving"
  /** A tombstone, which tells that this node was removed. Deleted after a month. */
  | "removed";

/** How a leaving member is removed. */
export interface Removal {
  /** True: the node is not drained first. */
  readonly force: boolean;
  /**
   * Until this time the node that started the removal carries it out; afterwards any control plane may continue it. Milliseconds
   * since the Unix epoch.
   */
  readonly until: number;
}

/** A node. Its etcd member, Kubernetes Node and certificates are derived from this record. */
export interface MemberRecord {
  /** A UUID, derived from the node's key. */
  readonly id: string;
  readonly name: string;
  /** SHA-256 of its public key (SPKI, DER), lower case hex; "" when unknown. */
  readonly publicKeyFingerprint: string;
  /** Its peer ID in the mesh; absent until the node has reported it. */
  readonly meshPeer?: string;
  readonly addresses: readonly string[];
  /** `ip:port` of its k8sd. */
  readonly k8sdAddress: string;
  /** IP address or DNS name at which nodes in other networks reach it (`member-addresses.ts`). */
  readonly publicAddress?: string | undefined;
  readonly role: Role;
  readonly state: MemberState;
  /** 1 for its first membership, incremented each time the node joins again with the same ID. */
  readonly incarnation: number;
  /** Versions of its programs, by name: `k8sd`, `kubernetes`. */
  readonly versions: Readonly<Record<string, string>>;
  /** Index of its Pod subnet; absent on a tombstone. */
  readonly podSubnetIndex?: number;
  /** Present while the member is leaving. */
  readonly removal?: Removal;
  /** ID of the token that it joined with; absent for the first member. */
  readonly token?: string;
  /** When its state changed, in milliseconds since the Unix epoch. */
  readonly changedAt: number;
  /** The datastore's revision of the record's last change. */
  readonly revision: Revision;
}

/** The record without its revision, which the datastore provides. */
export type StoredMember = Omit<MemberRecord, "revision">;

export const clusterKey = "k8sd/cluster";
export const configKey = "k8sd/config";
export const membersPrefix = "k8sd/members/";
/** One key per name with its owner's ID, so that two nodes cannot have the same name. */
export const namesPrefix = "k8sd/names/";
/** One key per Pod subnet with its owner's ID. */
export const podSubnetsPrefix = "k8sd/pod-subnets/";

export const memberKey = (id: string): string => membersPrefix + id;
export const nameKey = (name: string): string => namesPrefix + name;
/** Padded, so that the keys are in numerical order. */
export const podSubnetKey = (index: number): string => podSubnetsPrefix + String(index).padStart(8, "0");

/** The ledger's content at one revision. */
export interface LedgerView {
  readonly epoch: number;
  readonly revision: number;
  readonly members: readonly MemberRecord[];
  /** undefined for a ledger without a cluster. */
  readonly config: Stored<ClusterConfig> | undefined;
}

/** A node's request to join. The node has proved that it has the key. */
export interface Claim {
  readonly secret: string;
  readonly nodeId: string;
  readonly name: string;
  /** Under which its API server answers too. */
  readonly otherNames?: readonly string[];
  readonly role: Role;
  readonly publicKeyFingerprint: string;
  readonly meshPeer?: string;
  readonly addresses: readonly string[];
  readonly k8sdAddress: string;
  readonly publicAddress?: string | undefined;
  /** The worker has no addresses until its Pod subnet is known (`behind-nat.ts`). */
  readonly behindNat?: true;
  readonly versions: Readonly<Record<string, string>>;
  /** The address that the request came from. */
  readonly source: string;
}
