import type { Update } from "./messages.ts";
import { nextOnRings } from "./probe-targets.ts";
import type { LivenessState, NodeId } from "./types.ts";

/** The state of a node as this node sees it. */
export interface Liveness {
  readonly state: LivenessState;
  readonly incarnation: number;
  /** Wall time of the last change of state. */
  readonly since: number;
  /** Wall time of the last message from the node itself. */
  readonly lastContact: number | undefined;
  /** Smoothed round-trip time of answered probes. */
  readonly rttMs: number | undefined;
  /** The node's clock minus ours, from its last ack. */
  readonly skewMs: number | undefined;
}

export interface Suspicion {
  readonly startedAt: number;
  /** The first node that suspected, and those that confirmed. */
  readonly accusers: Set<NodeId>;
  cancel: () => void;
}

export interface Entry {
  readonly id: NodeId;
  readonly hash: number;
  state: LivenessState;
  incarnation: number;
  since: number;
  lastContact: number | undefined;
  rttMs: number | undefined;
  skewMs: number | undefined;
  suspicion: Suspicion | undefined;
  /** True for a node that is new in the ledger. It is not probed before it sends its first message. */
  inGracePeriod: boolean;
  /** Monotonic time when the node was last notified that it is suspected or declared dead. */
  notifiedAt: number;
}

const rank: Readonly<Record<LivenessState, number>> = { unknown: 0, alive: 1, suspect: 2, dead: 3, left: 4 };

/** True if `update` replaces `known`: it has a higher incarnation, or the same one and a later state. */
export function supersedes(
  update: Pick<Update, "state" | "incarnation">,
  known: Pick<Entry, "state" | "incarnation">,
): boolean {
  if (update.state === "unknown") return false;
  if (known.state === "unknown") return true;
  if (update.incarnation !== known.incarnation) return update.incarnation > known.incarnation;
  return rank[update.state] > rank[known.state];
}

/** Describes an entry for other nodes. */
export function updateOf({ id, state, incarnation, suspicion }: Entry): Update {
  const [by] = suspicion?.accusers ?? [];
  return by === undefined ? { id, state, incarnation } : { id, state, incarnation, by };
}

/** Returns the update that tells a node that it is suspected, dead or left, so that it can refute it. */
export function updatesToRefute(entry: Entry | undefined): readonly Update[] {
  if (entry === undefined || entry.state === "alive" || entry.state === "unknown") return [];
  return [updateOf(entry)];
}

/** The nodes of the ledger, including this one. */
export interface MemberTable {
  readonly size: number;
  get(id: NodeId): Entry | undefined;
  entries(): Iterable<Entry>;
  add(id: NodeId, now: number, inGracePeriod: boolean): Entry;

  endGracePeriod(id: NodeId): void;
  delete(id: NodeId): Entry | undefined;
  set(entry: Entry, state: LivenessState, incarnation: number, now: number): void;
  /** All other nodes that are neither dead, nor left, nor silent in their grace period. */
  live(): readonly NodeId[];
  /** Also those that have left: a node that returns cannot call the nodes behind NAT, so they have to look for it. */
  dead(): readonly NodeId[];
  /** The next live node on each of the rings. */
  neighbours(rings: number): readonly NodeId[];
  /** Equal on two nodes with equal tables. Suspects count as alive. */
  readonly digest: number;
}

export function createMemberTable(self: NodeId): MemberTable {
  const table = new Map<NodeId, Entry>();
  let digest = 0;
  let live: NodeId[] | undefined;
  let dead: NodeId[] | undefined;

  const changed = (): void => {
    live = undefined;
    dead = undefined;
  };
  const others = (wanted: (entry: Entry) => boolean): NodeId[] => {
    const ids: NodeId[] = [];
    for (const entry of table.values()) if (entry.id !== self && wanted(entry)) ids.push(entry.id);
    return ids;
  };

  const liveNodes = (): readonly NodeId[] => {
    live ??= others(
      ({ state, inGracePeriod }) => state !== "dead" && state !== "left" && !(inGracePeriod && state === "unknown"),
    );
    return live;
  };

  return {
    get size() {
      return table.size;
    },
    get digest() {
      return digest;
    },
    get: (id) => table.get(id),
    entries: () => table.values(),
    add: (id, now, inGracePeriod) => {
      const entry: Entry = {
        id,
        hash: hashOf(id),
        state: "unknown",
        incarnation: 0,
        since: now,
        lastContact: undefined,
        rttMs: undefined,
        skewMs: undefined,
        suspicion: undefined,
        inGracePeriod,
        notifiedAt: Number.NEGATIVE_INFINITY,
      };
      table.set(id, entry);
      changed();
      return entry;
    },
    endGracePeriod: (id) => {
      const entry = table.get(id);
      if (entry === undefined) return;
      entry.inGracePeriod = false;
      changed();
    },
    delete: (id) => {
      const entry = table.get(id);
      if (entry === undefined) return undefined;
      digest = (digest ^ digestOf(entry)) >>> 0;
      table.delete(id);
      changed();
      return entry;
    },
    set: (entry, state, incarnation, now) => {
      digest = (digest ^ digestOf(entry)) >>> 0;
      if (entry.state !== state) {
        entry.since = now;
        changed();
      }
      entry.state = state;
      entry.incarnation = incarnation;
      digest = (digest ^ digestOf(entry)) >>> 0;
    },
    live: liveNodes,
    neighbours: (rings) =>
      nextOnRings(
        hashOf(self),
        liveNodes().flatMap((id) => table.get(id) ?? []),
        rings,
      ),
    dead: () => {
      dead ??= others(({ state }) => state === "dead" || state === "left");
      return dead;
    },
  };
}

function digestOf(entry: Entry): number {
  if (entry.state === "unknown") return 0;
  const kind = entry.state === "suspect" ? rank.alive : rank[entry.state];
  let mixed = Math.imul(entry.hash ^ (entry.incarnation >>> 0) ^ Math.floor(entry.incarnation / 2 ** 32), 0x9e3779b1);
  mixed = Math.imul(mixed ^ (mixed >>> 15) ^ kind, 0x85ebca6b);
  return (mixed ^ (mixed >>> 13)) >>> 0;
}

/** FNV-1a. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return hash >>> 0;
}
