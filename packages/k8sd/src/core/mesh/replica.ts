import { AppError } from "@k8sd/lib/app-error.ts";
import { encode, limits } from "./codec.ts";
import {
  applyDelta,
  type Delta,
  deltaSince,
  difference,
  emptyState,
  type LedgerState,
  stateOf,
} from "./ledger-state.ts";
import type { Chunk, LedgerEntry, ReplicaMessage, SignedHead } from "./messages.ts";
import { createPuller, type PullerOptions } from "./pull-ledger.ts";
import { sampleConnected } from "./random-sample.ts";
import type { Authority } from "./signed-heads.ts";
import { type Head, isNewer, type MeshClock, type NodeId, noHead, type Random, type Sender } from "./types.ts";

/** All ledger records at one revision, read from the datastore in one transaction. */
export interface LedgerRevision extends Head {
  readonly records: readonly LedgerEntry[];
}

/** Stores the replica in `node.db`. `save` is one transaction, so a crash leaves the old or the new copy. */
export interface ReplicaStore {
  load(): { readonly head: SignedHead; readonly entries: readonly LedgerEntry[] } | undefined;
  save(head: SignedHead, delta: Delta): void;
}

export interface ReplicaOptions extends PullerOptions {
  /** The number of random nodes that a new revision is pushed to in each round. */
  readonly fanout: number;
  readonly rounds: number;
  readonly roundMs: number;
  /** Larger changes are announced instead of pushed, because most nodes already have them. */
  readonly pushBytes: number;
  /** The size of the chunks that answer a pull. */
  readonly chunkBytes: number;
}

export const replicaDefaults: ReplicaOptions = {
  fanout: 2,
  rounds: 2,
  roundMs: 200,
  pushBytes: 4 * 1024,
  chunkBytes: 32 * 1024,
  /** 64 times the size for 1,000 nodes. */
  maxBytes: 32 * 1024 * 1024,
  pullTimeoutMs: 500,
  distrustMs: 10_000,
};

export interface ReplicaDeps {
  readonly clock: MeshClock;
  readonly random: Random;
  readonly sender: Sender;
  readonly authority: Authority;
  readonly store: ReplicaStore;
  live(): readonly NodeId[];
  /** Sends a revision of this node to all nodes, if the transport supports it. */
  broadcast(message: Uint8Array): void;
  onChange(head: Head): void;
}

/**
 * This node's copy of the ledger. It accepts a newer revision from any peer if a control plane signed the head and the records
 * hash to the signed root. Nodes push new revisions. Every probe and ack also contains the sender's head, so that a node that
 * is behind notices and pulls.
 */
export interface Replica {
  readonly head: Head;
  /** Undefined while this node has no copy. */
  readonly signed: SignedHead | undefined;
  readonly entries: ReadonlyMap<string, LedgerEntry>;
  /** Returns false if the copy is already at least as new. */
  publish(revision: LedgerRevision): boolean;
  receive(from: NodeId, message: ReplicaMessage): void;
  /** Call it with the head that a probe or an ack contained. */
  onHead(from: NodeId, head: Head): void;
  /** Returns true if this node would accept the message or already has its revision. */
  accepts(message: Chunk): boolean;
  /** Call it when the set of control planes has changed. */
  recheck(): void;
  /** The number of messages since the start whose signature or records were invalid. */
  readonly refused: number;
  stop(): void;
}

export function createReplica(options: ReplicaOptions, deps: ReplicaDeps): Replica {
  const { clock, random, sender, authority, store } = deps;
  const stored = store.load();
  let signed: SignedHead | undefined = stored?.head;
  let state: LedgerState = stored === undefined ? emptyState : stateOf(stored.entries, stored.head.revision);
  let refused = 0;
  let pushTimer: (() => void) | undefined;

  /**
   * False if the signer is no longer a control plane. Any signed revision then replaces the copy, because the signer may belong
   * to an abandoned side of a split cluster.
   */
  let authorIsCurrent = true;
  const current = (): SignedHead | undefined => (authorIsCurrent ? signed : undefined);
  const head = (): Head => current() ?? noHead;
  const puller = createPuller(options, {
    clock,
    random,
    sender,
    have: head,
    onComplete: (from, of, delta) => accept(of, delta, from),
    onRefused: () => {
      refused++;
    },
  });

  function commit(next: SignedHead, delta: Delta, result: LedgerState): void {
    const before = head();
    store.save(next, delta);
    signed = next;
    authorIsCurrent = true;
    state = result;
    push(before, options.rounds);
    deps.onChange({ epoch: next.epoch, revision: next.revision });
  }

  /** Returns false if the signature or the records are invalid. */
  function accept(next: SignedHead, delta: Delta, from: NodeId): boolean {
    if (!isNewer(next, head()) || !canApply(delta.base)) return true;
    const result = authority.verify(next) ? applyDelta(state, delta, next.revision) : undefined;
    if (result === undefined || !sameBytes(result.root, next.root)) {
      refused++;
      puller.distrust(from, delta.base !== undefined);
      return false;
    }
    commit(next, delta, result);
    return true;
  }

  function push(before: Head, rounds: number): void {
    pushTimer?.();
    pushTimer = undefined;
    const own = current();
    if (own === undefined) return;
    const behind = deps.live().filter((id) => isNewer(own, puller.headOf(id)));
    const targets = sampleConnected(behind, options.fanout, sender, random);
    if (targets.length > 0) {
      const message = pushMessage(own, before);
      for (const to of targets) sender.send(to, message);
    }
    if (rounds > 0) pushTimer = clock.after(options.roundMs, () => push(before, rounds - 1));
  }

  function pushMessage(current: SignedHead, before: Head): Uint8Array {
    const chunk = chunkOf(deltaSince(state, before, current), current, "", options.pushBytes);
    const message = chunk.last ? encode(chunk) : undefined;
    if (message !== undefined && message.length <= options.pushBytes) return message;
    return encode({ type: "announce", head: { epoch: current.epoch, revision: current.revision } });
  }

  function answerPull(to: NodeId, have: Head, after: string): void {
    const own = current();
    if (own === undefined || !isNewer(own, have)) return;
    sender.send(to, encode(chunkOf(deltaSince(state, have, own), own, after, options.chunkBytes)));
  }

  function receiveChunk(from: NodeId, chunk: Chunk): void {
    puller.noteHead(from, chunk.head);
    if (!isNewer(chunk.head, head())) return;
    if (puller.expects(from, chunk)) puller.add(chunk);
    else if (chunk.after === "" && chunk.last && canApply(chunk.base)) accept(chunk.head, chunk, from);
    else puller.onHead(from, chunk.head);
  }

  const canApply = (base: Head | undefined): boolean =>
    base === undefined || (base.epoch === head().epoch && base.revision <= head().revision);

  return {
    get head() {
      const { epoch, revision } = head();
      return { epoch, revision };
    },
    get signed() {
      return signed;
    },
    get entries() {
      return state.entries;
    },
    get refused() {
      return refused;
    },
    publish: (revision) => {
      if (!isNewer(revision, head())) return false;
      checkRecords(revision);
      const delta =
        revision.epoch === head().epoch
          ? difference(state, revision.records, head(), revision.revision)
          : { base: undefined, entries: revision.records, removed: [] };
      const result = applyDelta(state, delta, revision.revision);
      const next = authority.sign(revision, result.root);
      if (next === undefined) {
        throw new AppError("forbidden", "cannot publish a ledger revision: this node is not a control plane");
      }
      const before = head();
      commit(next, delta, result);
      deps.broadcast(pushMessage(next, before));
      return true;
    },
    receive: (from, message) => {
      if (message.type === "pull") {
        puller.noteHead(from, message.have);
        answerPull(from, message.have, message.after);
      } else if (message.type === "announce") puller.onHead(from, message.head);
      else receiveChunk(from, message);
    },
    onHead: (from, theirs) => puller.onHead(from, theirs),
    accepts: (chunk) =>
      isNewer(chunk.head, head())
        ? authority.verify(chunk.head)
        : signed !== undefined && !isNewer(head(), chunk.head) && sameBytes(signed.root, chunk.head.root),
    recheck: () => {
      authorIsCurrent = signed !== undefined && authority.verify(signed);
    },
    stop: () => {
      pushTimer?.();
      puller.stop();
    },
  };
}

/** Returns the records after a key, about `size` bytes of them but at least one record. */
function chunkOf(delta: Delta, head: SignedHead, after: string, size: number): Chunk {
  const entries = delta.entries.filter((entry) => entry.key > after).sort((a, b) => (a.key < b.key ? -1 : 1));
  const removed = after === "" ? delta.removed : [];
  let bytes = removed.reduce((sum, { key }) => sum + Buffer.byteLength(key) + 8, 0);
  let count = 0;
  for (const { key, value } of entries) {
    bytes += Buffer.byteLength(key) + Buffer.byteLength(value) + 16;
    if (count > 0 && (bytes > size || count === limits.entries)) break;
    count++;
  }
  const last = count === entries.length;
  return { type: "chunk", head, base: delta.base, after, last, entries: entries.slice(0, count), removed };
}

function checkRecords(revision: LedgerRevision): void {
  for (const { key, value, revision: at } of revision.records) {
    const reason =
      key === "" || Buffer.byteLength(key) > limits.keyBytes
        ? `its key must have 1 to ${limits.keyBytes} bytes`
        : Buffer.byteLength(value) > limits.valueBytes
          ? `it is larger than ${limits.valueBytes} bytes`
          : at > revision.revision
            ? `it is newer than revision ${revision.revision}`
            : undefined;
    if (reason !== undefined) throw new AppError("invalid", `cannot publish the record ${key}: ${reason}`);
  }
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0;
}
