import { createHash } from "node:crypto";
import type { LedgerEntry } from "./messages.ts";
import type { Head } from "./types.ts";

export interface Removal {
  readonly key: string;
  /** The revision of the removal. */
  readonly revision: number;
}

/** The changes from one state to a newer one. */
export interface Delta {
  /** Undefined if the delta contains the whole state. */
  readonly base: Head | undefined;
  readonly entries: readonly LedgerEntry[];
  readonly removed: readonly Removal[];
}

/** All records at one revision. Immutable. */
export interface LedgerState {
  readonly entries: ReadonlyMap<string, LedgerEntry>;
  /** The newest removals. */
  readonly removed: ReadonlyMap<string, number>;
  /** `removed` is complete from this revision on. Older copies need the whole state. */
  readonly floor: number;
  /** The hash of each entry, so that a change requires hashing only the changed entries. */
  readonly hashes: ReadonlyMap<string, Uint8Array>;
  readonly root: Uint8Array;
}

/** All remembered removals fit in one message. */
const maxRemovals = 128;

export const emptyState: LedgerState = {
  entries: new Map(),
  removed: new Map(),
  floor: 0,
  hashes: new Map(),
  root: rootOf(new Map()),
};

export function stateOf(entries: Iterable<LedgerEntry>, floor: number): LedgerState {
  return applyDelta(
    { ...emptyState, floor },
    { base: { epoch: 0, revision: floor }, entries: [...entries], removed: [] },
  );
}

/** @param revision the resulting revision, which becomes the floor if the delta contains the whole state */
export function applyDelta(state: LedgerState, delta: Delta, revision = state.floor): LedgerState {
  const from = delta.base === undefined ? { ...emptyState, floor: revision } : state;
  const entries = new Map(from.entries);
  const hashes = new Map(from.hashes);
  const removed = new Map(from.removed);
  for (const { key, revision: at } of delta.removed) {
    entries.delete(key);
    hashes.delete(key);
    removed.set(key, at);
  }
  for (const entry of delta.entries) {
    entries.set(entry.key, entry);
    hashes.set(entry.key, hashOf(entry));
    removed.delete(entry.key);
  }
  return { entries, hashes, root: rootOf(hashes), ...boundRemovals(removed, from.floor) };
}

/** Returns the changes since `base`, or the whole state if removals since then are forgotten. */
export function deltaSince(state: LedgerState, base: Head, head: Head): Delta {
  if (base.epoch !== head.epoch || base.revision < state.floor) {
    return { base: undefined, entries: [...state.entries.values()], removed: [] };
  }
  return {
    base,
    entries: [...state.entries.values()].filter((entry) => entry.revision > base.revision),
    removed: [...state.removed].flatMap(([key, revision]) => (revision > base.revision ? [{ key, revision }] : [])),
  };
}

/** Returns the changes from `state` to `wanted`. Missing keys count as removed at `revision`. */
export function difference(state: LedgerState, wanted: readonly LedgerEntry[], base: Head, revision: number): Delta {
  const keys = new Set(wanted.map((entry) => entry.key));
  return {
    base,
    entries: wanted.filter((entry) => {
      const known = state.entries.get(entry.key);
      return known === undefined || known.revision !== entry.revision || known.value !== entry.value;
    }),
    removed: [...state.entries.keys()].flatMap((key) => (keys.has(key) ? [] : [{ key, revision }])),
  };
}

function boundRemovals(removed: ReadonlyMap<string, number>, floor: number): Pick<LedgerState, "removed" | "floor"> {
  if (removed.size <= maxRemovals) return { removed, floor };
  const newest = [...removed].sort(([, a], [, b]) => b - a);
  return { removed: new Map(newest.slice(0, maxRemovals)), floor: newest[maxRemovals]?.[1] ?? floor };
}

function hashOf({ key, value, revision }: LedgerEntry): Uint8Array {
  // With the lengths, two records cannot have the same bytes by moving text between key and value.
  return createHash("sha256").update(`${key.length} ${value.length} ${revision} ${key}${value}`).digest();
}

function rootOf(hashes: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const root = createHash("sha256");
  for (const key of [...hashes.keys()].sort()) root.update(hashes.get(key) as Uint8Array);
  return root.digest();
}
