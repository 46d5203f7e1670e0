import { limits } from "./codec.ts";
import type { NodeAddresses } from "./messages.ts";
import type { NodeId } from "./types.ts";

/** The last known addresses of a node. They survive restarts, so that a node finds its peers without the datastore. */
export interface CachedPeer {
  readonly id: NodeId;
  readonly addresses: readonly string[];
  readonly incarnation: number;
}

/** Losing the cache does no harm while the ledger's addresses are still correct. */
export interface PeerCache {
  load(): readonly CachedPeer[];
  save(peers: readonly CachedPeer[]): void;
}

/** The addresses of nodes: those that a node announced itself, those in the ledger, and earlier ones. */
export interface AddressBook {
  /** Replaces the addresses from the ledger and forgets all other nodes. */
  setLedger(nodes: readonly { readonly id: NodeId; readonly addresses: readonly string[] }[]): void;
  /** Returns true if the addresses are newer than the known ones, and different. */
  learn(entry: NodeAddresses): boolean;
  /** Most likely address first. */
  of(id: NodeId): readonly string[];
  /** Announced addresses that differ from the ledger. */
  deviations(): readonly NodeAddresses[];
  /** Writes all addresses to the cache. */
  save(): void;
}

/** @param changed is called after each change. One `save` can cover several changes. */
export function createAddressBook(cache: PeerCache, changed: () => void): AddressBook {
  const ledger = new Map<NodeId, readonly string[]>();
  const announced = new Map<NodeId, NodeAddresses>();
  const previous = new Map<NodeId, readonly string[]>();
  /** Nodes whose ledger addresses are newer than their announced ones. */
  const outdated = new Set<NodeId>();
  for (const { id, addresses, incarnation } of cache.load()) {
    previous.set(id, addresses);
    announced.set(id, { id, addresses, incarnation });
    outdated.add(id);
  }

  const of = (id: NodeId): readonly string[] => {
    const own = announced.get(id)?.addresses ?? [];
    const recorded = ledger.get(id) ?? [];
    const best = outdated.has(id) ? [...recorded, ...own] : [...own, ...recorded];
    return [...new Set([...best, ...(previous.get(id) ?? [])])].slice(0, limits.addressesPerNode);
  };
  const save = (): void => {
    cache.save(
      [...new Set([...ledger.keys(), ...announced.keys()])].map((id) => ({
        id,
        addresses: of(id),
        incarnation: announced.get(id)?.incarnation ?? 0,
      })),
    );
  };

  return {
    setLedger: (nodes) => {
      const known = new Set(nodes.map(({ id }) => id));
      for (const id of announced.keys()) if (!known.has(id)) announced.delete(id);
      for (const id of previous.keys()) if (!known.has(id)) previous.delete(id);
      for (const id of outdated) if (!known.has(id)) outdated.delete(id);
      for (const { id, addresses } of nodes) {
        const before = ledger.get(id);
        if (before !== undefined && !sameList(before, addresses)) outdated.add(id);
      }
      ledger.clear();
      for (const { id, addresses } of nodes) ledger.set(id, addresses);
      changed();
    },
    learn: (entry) => {
      const known = announced.get(entry.id);
      if (known !== undefined && known.incarnation >= entry.incarnation) return false;
      if (ledger.size > 0 && !ledger.has(entry.id)) return false;
      const before = of(entry.id);
      const news = !sameList(entry.addresses, known?.addresses ?? ledger.get(entry.id) ?? []);
      announced.set(entry.id, entry);
      outdated.delete(entry.id);
      // Keeps the old addresses after the new ones, so that a wrong announcement delays a connection but cannot prevent it.
      previous.set(entry.id, before);
      if (news) changed();
      return news;
    },
    of,
    save,
    deviations: () => [...announced.values()].filter(({ id, addresses }) => !sameList(addresses, ledger.get(id) ?? [])),
  };
}

function sameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index]);
}
