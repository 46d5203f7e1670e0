import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";

/** When each member was last defragmented, by name, in milliseconds since the Unix epoch. */
export type Defragmented = Readonly<Record<string, number>>;

const key = "k8sd/datastore/defragmented";

export async function readDefragmented(
  datastore: Pick<Datastore, "range" | "txn">,
  signal: AbortSignal,
): Promise<Defragmented> {
  return (await createLedgerStore(datastore).read<Defragmented>(key, signal))?.value ?? {};
}

/** Only the etcd leader's node calls this, so there are no concurrent writes. */
export async function noteDefragmented(
  datastore: Pick<Datastore, "range" | "txn">,
  names: readonly string[],
  at: number,
  signal: AbortSignal,
): Promise<void> {
  if (names.length === 0) return;
  const known = await readDefragmented(datastore, signal);
  const value: Defragmented = { ...known, ...Object.fromEntries(names.map((name) => [name, at])) };
  await createLedgerStore(datastore).write([{ key, value }], signal);
}
