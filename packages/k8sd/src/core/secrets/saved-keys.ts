import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedgerStore } from "../ledger/store.ts";

import type { Keyring } from "./keyring.ts";
import { sealKeyId, splitKeys } from "./seal.ts";

/**
 * Adds a snapshot's seal keys to the keyring, because its secrets may be sealed with a key that was replaced since. The node's
 * own key stays the primary; the restored ledger records the other one as leaving, as after a key rotation. If the restore is
 * undone, no record mentions the added keys, and the node deletes them.
 */
export async function addSavedKeys(
  ring: Pick<Keyring, "add" | "ids">,
  file: Uint8Array,
  restored: Datastore,
  signal: AbortSignal,
): Promise<void> {
  const saved = splitKeys(file);
  for (const key of saved) await ring.add(key);
  const [seals = ""] = await ring.ids();
  const [leaving = seals] = saved.map(sealKeyId);
  if (leaving === seals) return;
  const store = createLedgerStore(restored);
  const seen = await store.read<KeyRecord>(sealRecordKey, signal);
  const value: KeyRecord = { seals, leaving };
  await store.swap([{ key: sealRecordKey, seen }], [{ key: sealRecordKey, value }], signal);
}

/** The IDs of the seal keys in use. The keys themselves are never stored in the datastore. */
export interface KeyRecord {
  readonly seals: string;
  /** The next key. Every control plane has it before it becomes the primary. */
  readonly coming?: string;
  /** The previous key. It opens secrets until all of them are sealed with the current one. */
  readonly leaving?: string;
}

export const sealRecordKey = "k8sd/seal/key";
