import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedgerStore } from "./store.ts";

/** A configuration that prevented a service from starting. Other control planes do not apply it. */
export interface RefusedConfig {
  /** The configuration's revision in the ledger. */
  readonly revision: number;
  /** The version of k8sd, because another version may derive other arguments from the same configuration. */
  readonly version: string;
  /** Name of the control plane that tried it. */
  readonly node: string;
  /** The service's error. */
  readonly reason: string;
}

const key = "k8sd/refused-config";

export function createRefusedConfig(datastore: Pick<Datastore, "range" | "txn">) {
  const store = createLedgerStore(datastore);
  return {
    read: async (signal: AbortSignal) => (await store.read<RefusedConfig>(key, signal))?.value,
    write: (refused: RefusedConfig, signal: AbortSignal) => store.write([{ key, value: refused }], signal),
    /** Allows all control planes to apply it again. */
    clear: (signal: AbortSignal) => store.write([{ key, value: undefined }], signal),
  };
}
