import type { Head, LivenessState, NodeId } from "./types.ts";

/** The state of a node in SWIM. The higher incarnation wins; for the same one, alive < suspect < dead < left. */
export interface Update {
  readonly id: NodeId;
  readonly state: LivenessState;
  /** Only the node itself raises its incarnation, to refute updates about itself. */
  readonly incarnation: number;
  /** The node that suspects. Only for state "suspect". */
  readonly by?: NodeId;
}

interface SenderState {
  readonly incarnation: number;
  /** True while the sender leaves. */
  readonly leaving: boolean;
  readonly updates: readonly Update[];
}

export interface Ping extends SenderState {
  readonly type: "ping";
  readonly seq: number;
  readonly head: Head;
}

export interface Ack extends SenderState {
  readonly type: "ack";
  readonly seq: number;
  readonly head: Head;
  /** The sender's clock. Used only to report the skew. */
  readonly wallTime: number;
}

export interface PingRequest extends SenderState {
  readonly type: "ping-request";
  readonly seq: number;
  readonly target: NodeId;
}

/** Sent by a helper whose target has not answered. It shows that the connection to the helper works. */
export interface Nack extends SenderState {
  readonly type: "nack";
  readonly seq: number;
}

/** Sent by a helper whose target answered. */
export interface Relayed extends SenderState {
  readonly type: "relayed";
  readonly seq: number;
}

export interface Gossip extends SenderState {
  readonly type: "gossip";
}

export interface Sync extends SenderState {
  readonly type: "sync";
  /** The digest of the sender's member table. Equal digests end the exchange. */
  readonly digest: number;
}

export interface States extends SenderState {
  readonly type: "states";
  /** True if the receiver should answer with newer states. */
  readonly reply: boolean;
}

/** The addresses that a node announced at an incarnation. */
export interface NodeAddresses {
  readonly id: NodeId;
  readonly incarnation: number;
  /** `host:port`. */
  readonly addresses: readonly string[];
}

export interface Addresses {
  readonly type: "addresses";
  readonly entries: readonly NodeAddresses[];
}

export interface SignedHead extends Head {
  /** SHA-256 over all records at this revision. It proves that a copy from any peer is complete and unchanged. */
  readonly root: Uint8Array;
  readonly author: NodeId;
  readonly signature: Uint8Array;
}

export interface LedgerEntry {
  readonly key: string;
  readonly value: string;
  /** The revision of the last write. */
  readonly revision: number;
}

/** Requests the changes since a head. */
export interface Pull {
  readonly type: "pull";
  readonly have: Head;
  /** The response continues after this key. */
  readonly after: string;
}

/** Announces a new head whose changes are too large to push. */
export interface Announce {
  readonly type: "announce";
  readonly head: Head;
}

/** A part of the changes from `base` to `head`. */
export interface Chunk {
  readonly type: "chunk";
  readonly head: SignedHead;
  /** Undefined if the chunks contain the whole state. */
  readonly base: Head | undefined;
  readonly after: string;
  readonly last: boolean;
  readonly entries: readonly LedgerEntry[];
  readonly removed: readonly { readonly key: string; readonly revision: number }[];
}

export type DetectorMessage = Ping | Ack | PingRequest | Nack | Relayed | Gossip | Sync | States;
export type ReplicaMessage = Pull | Announce | Chunk;
export type Message = DetectorMessage | ReplicaMessage | Addresses;
