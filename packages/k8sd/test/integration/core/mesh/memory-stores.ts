import type { CachedPeer, PeerCache } from "../../../../src/core/mesh/address-book.ts";
import type { LedgerEntry, SignedHead } from "../../../../src/core/mesh/messages.ts";
import type { ReplicaStore } from "../../../../src/core/mesh/replica.ts";

export function memoryStore(): ReplicaStore {
  let head: SignedHead | undefined;
  const entries = new Map<string, LedgerEntry>();
  return {
    load: () => (head === undefined ? undefined : { head, entries: [...entries.values()] }),
    save: (next, delta) => {
      head = next;
      if (delta.base === undefined) entries.clear();
      for (const { key } of delta.removed) entries.delete(key);
      for (const entry of delta.entries) entries.set(entry.key, entry);
    },
  };
}

export function memoryPeers(): PeerCache {
  let peers: readonly CachedPeer[] = [];
  return {
    load: () => peers,
    save: (wanted) => {
      peers = wanted;
    },
  };
}
