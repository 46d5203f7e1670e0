import { encode, limits } from "./codec.ts";
import type { Delta } from "./ledger-state.ts";
import type { Chunk, LedgerEntry, SignedHead } from "./messages.ts";
import { sample } from "./random-sample.ts";
import { type Head, isNewer, type MeshClock, type NodeId, noHead, type Random, type Sender } from "./types.ts";

export interface PullerOptions {
  readonly pullTimeoutMs: number;
  /** How long a peer is ignored after it sent records that do not match their signed head. */
  readonly distrustMs: number;
  /** Larger copies are refused. */
  readonly maxBytes: number;
}

export interface PullerDeps {
  readonly clock: MeshClock;
  readonly random: Random;
  readonly sender: Sender;
  have(): Head;
  onComplete(from: NodeId, head: SignedHead, delta: Delta): boolean;
  onRefused(): void;
}

interface Session {
  readonly from: NodeId;
  /** The requested base. */
  readonly have: Head;
  head: SignedHead | undefined;
  base: Head | undefined;
  after: string;
  bytes: number;
  entries: LedgerEntry[];
  removed: Delta["removed"];
  cancel: () => void;
}

/** Fetches newer ledger revisions in chunks, from one peer at a time. */
export interface Puller {
  /** Notes a peer's head, and starts a pull if it is newer than ours. */
  onHead(from: NodeId, head: Head): void;
  noteHead(from: NodeId, head: Head): void;
  /** The newest known head of a peer. */
  headOf(id: NodeId): Head;
  expects(from: NodeId, chunk: Chunk): boolean;
  add(chunk: Chunk): void;
  /** Ignores a peer for a while. @param mayHaveDiverged pulls the whole state first, because the delta may not fit our copy */
  distrust(from: NodeId, mayHaveDiverged: boolean): void;
  stop(): void;
}

export function createPuller(options: PullerOptions, deps: PullerDeps): Puller {
  const { clock, random, sender } = deps;
  const heads = new Map<NodeId, Head>();
  const distrusted = new Map<NodeId, number>();
  let session: Session | undefined;
  let fromScratch = false;

  function noteHead(from: NodeId, head: Head): void {
    if (isNewer(head, heads.get(from) ?? noHead)) heads.set(from, { epoch: head.epoch, revision: head.revision });
  }

  function start(from: NodeId): void {
    const have = fromScratch ? noHead : deps.have();
    session = {
      from,
      have,
      head: undefined,
      base: undefined,
      after: "",
      bytes: 0,
      entries: [],
      removed: [],
      cancel: () => {},
    };
    ask(session);
  }

  function ask(running: Session): void {
    running.cancel();
    running.cancel = clock.after(options.pullTimeoutMs, () => {
      if (session !== running) return;
      // If the peer is alive, its next probe announces its head again.
      heads.delete(running.from);
      session = undefined;
      next();
    });
    sender.send(running.from, encode({ type: "pull", have: running.have, after: running.after }));
  }

  function next(): void {
    if (session !== undefined) return;
    const ahead = [...heads].flatMap(([id, head]) => (isNewer(head, deps.have()) && trusted(id) ? [id] : []));
    const [from] = sample(ahead, 1, random);
    if (from !== undefined) start(from);
  }

  function trusted(id: NodeId): boolean {
    const until = distrusted.get(id);
    if (until === undefined) return true;
    if (clock.monotonic() < until) return false;
    return distrusted.delete(id);
  }

  function end(): void {
    session?.cancel();
    session = undefined;
  }

  return {
    noteHead,
    onHead: (from, head) => {
      noteHead(from, head);
      if (session === undefined && isNewer(head, deps.have()) && trusted(from)) start(from);
    },
    headOf: (id) => heads.get(id) ?? noHead,
    expects: (from, chunk) =>
      session !== undefined &&
      session.from === from &&
      session.after === chunk.after &&
      isBase(session.have, chunk.base),
    add: (chunk) => {
      const running = session;
      if (running === undefined) return;
      const moved = running.head !== undefined && Buffer.compare(running.head.root, chunk.head.root) !== 0;
      running.bytes += chunk.entries.reduce((sum, entry) => sum + entry.key.length + entry.value.length, 0);
      const last = chunk.entries.at(-1);
      const stuck = !chunk.last && (last === undefined || last.key <= running.after);
      if (moved || stuck || running.bytes > options.maxBytes) {
        end();
        // The peer's ledger changed during the pull, so start again. All other cases are errors of the peer.
        if (moved) start(running.from);
        else {
          deps.onRefused();
          distrusted.set(running.from, clock.monotonic() + options.distrustMs);
          next();
        }
        return;
      }
      running.head = chunk.head;
      running.base = chunk.base;
      running.entries.push(...chunk.entries);
      running.removed = [...running.removed, ...chunk.removed].slice(0, limits.entries);
      if (!chunk.last) {
        running.after = last?.key ?? "";
        ask(running);
        return;
      }
      end();
      const { head, base, entries, removed } = running;
      if (deps.onComplete(running.from, head, { base, entries, removed })) fromScratch = false;
      next();
    },
    distrust: (from, mayHaveDiverged) => {
      if (mayHaveDiverged && !fromScratch) fromScratch = true;
      else distrusted.set(from, clock.monotonic() + options.distrustMs);
    },
    stop: end,
  };
}

/** A response has the requested base, or contains the whole state. */
function isBase(have: Head, base: Head | undefined): boolean {
  return base === undefined || (base.epoch === have.epoch && base.revision === have.revision);
}
