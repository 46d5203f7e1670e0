import type { FeatureStates } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { createLedgerStore, type Stored } from "../../../core/ledger/store.ts";

/** Names an object of the Kubernetes API. */
export interface ObjectId {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
}

/** The last observation of a feature. */
export type FeatureState = Readonly<FeatureStates[string]>;

export interface FeatureRecord {
  readonly feature: string;
  /** Every object that k8sd may have created for the feature, in the order of creation. */
  readonly objects: readonly ObjectId[];
  /** Undefined until the feature was observed. */
  readonly state?: FeatureState;
}

export const featuresPrefix = "k8sd/status/features/";

/** What k8sd has created for each feature, and whether the feature works. */
export interface FeatureRecords {
  read(feature: string, signal: AbortSignal): Promise<Stored<FeatureRecord> | undefined>;
  list(signal: AbortSignal): Promise<readonly FeatureRecord[]>;
  /** Fails when another node has written the record since `seen` was read. */
  write(
    record: FeatureRecord,
    seen: Stored<FeatureRecord> | undefined,
    signal: AbortSignal,
  ): Promise<Stored<FeatureRecord>>;
}

export function createFeatureRecords(datastore: Pick<Datastore, "range" | "txn">): FeatureRecords {
  const store = createLedgerStore(datastore);
  return {
    read: (feature, signal) => store.read<FeatureRecord>(featuresPrefix + feature, signal),
    list: async (signal) => (await store.list<FeatureRecord>(featuresPrefix, signal)).map(({ value }) => value),
    write: async (value, seen, signal) => {
      const key = featuresPrefix + value.feature;
      const revision = await store.swap([{ key, seen }], [{ key, value }], signal);
      if (revision !== undefined) return { value, revision };
      throw new AppError("conflict", `cannot record the feature ${value.feature}: another node did`, {
        retryable: true,
      });
    },
  };
}
