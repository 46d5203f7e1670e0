/** The ledger's ID of a node, a UUID. */
export type NodeId = string;

/** `unknown` until the first update about the node arrives. */
export type LivenessState = "unknown" | "alive" | "suspect" | "dead" | "left";

/** Replaced by a virtual clock in simulations. */
export interface MeshClock {
  /** Milliseconds that never jump, for timeouts. */
  monotonic(): number;
  /** Milliseconds since the Unix epoch by the machine's clock, which may be wrong. */
  wallTime(): number;
  /** Returns a function that cancels the timer. */
  after(milliseconds: number, run: () => void): () => void;
}

export interface Random {
  /** Uniform in [0, 1). */
  next(): number;
}

export interface Sender {
  /** Messages may be lost, repeated, delayed and reordered. */
  send(to: NodeId, message: Uint8Array): void;
  /** Returns those nodes to which a connection is open. */
  connected(ids: readonly NodeId[]): readonly NodeId[];
  /** False for two nodes that can never exchange messages. Default: all can. */
  canConnect?(a: NodeId, b: NodeId): boolean;
}

/** The version of a ledger copy. A recovery starts a new epoch, which is newer than all revisions of earlier epochs. */
export interface Head {
  readonly epoch: number;
  readonly revision: number;
}

export const noHead: Head = { epoch: 0, revision: 0 };

export function isNewer(a: Head, b: Head): boolean {
  return a.epoch === b.epoch ? a.revision > b.revision : a.epoch > b.epoch;
}
