import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { RefusedConfig } from "../../../core/ledger/refused-config.ts";
import { createLedgerStore } from "../../../core/ledger/store.ts";

/**
 * A control plane has begun to apply a configuration, and has not yet stored the outcome. The record outlasts its lock, which
 * expires when the node stalls for a few seconds.
 */
type ConfigTrial = Omit<RefusedConfig, "reason">;

const key = "k8sd/config-trial";

export function createConfigTrial(datastore: Pick<Datastore, "range" | "txn">) {
  const store = createLedgerStore(datastore);
  return {
    read: async (signal: AbortSignal) => (await store.read<ConfigTrial>(key, signal))?.value,
    begin: (trial: ConfigTrial, signal: AbortSignal) => store.write([{ key, value: trial }], signal),
    /** Leaves the trial of another node alone. */
    end: async (node: string, signal: AbortSignal): Promise<void> => {
      const seen = await store.read<ConfigTrial>(key, signal);
      if (seen?.value.node === node) await store.swap([{ key, seen }], [{ key, value: undefined }], signal);
    },
  };
}
