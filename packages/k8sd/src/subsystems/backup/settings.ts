import { AppError } from "@k8sd/lib/app-error.ts";
import type { LedgerStore } from "../../core/ledger/store.ts";
import type { Seal } from "../../core/secrets/seal.ts";
import { snapshotLockRecord, snapshotStoreRecord } from "../../core/secrets/sealed-records.ts";
import type { S3Options } from "./s3/request.ts";

/** Schedule for automatic snapshots. */
export interface SnapshotSchedule {
  /** Interval between the starts of two saves, in milliseconds. */
  readonly everyMs: number;
  /** Number of snapshots to keep; 0 for all. */
  readonly keep: number;
  readonly directory: string;
  /** True to save to the store instead of a directory. */
  readonly store?: boolean;
  /** ID of the node on which the schedule was set. */
  readonly nodeId: string;
}

/** Results of the schedule. */
export interface SnapshotTaken {
  /** Time of the last successful snapshot. */
  readonly at?: number;
  readonly path?: string;
  /** Time of the last failure since then. */
  readonly failedAt?: number;
  readonly error?: string;
}

const scheduleKey = "k8sd/snapshots/schedule";
const takenKey = "k8sd/snapshots/taken";

/** The cluster's settings for snapshots, in the datastore. */
export interface SnapshotSettings {
  /** The public key that encrypts snapshots; undefined until the administrator creates a key. */
  lock(signal: AbortSignal): Promise<string | undefined>;
  setLock(lock: string, signal: AbortSignal): Promise<void>;
  schedule(signal: AbortSignal): Promise<SnapshotSchedule | undefined>;
  setSchedule(schedule: SnapshotSchedule | undefined, signal: AbortSignal): Promise<void>;
  /** The cluster's S3-compatible store, if any. */
  store(signal: AbortSignal): Promise<S3Options | undefined>;
  setStore(store: S3Options | undefined, signal: AbortSignal): Promise<void>;
  taken(signal: AbortSignal): Promise<SnapshotTaken | undefined>;
  setTaken(taken: SnapshotTaken, signal: AbortSignal): Promise<void>;
}

export function createSnapshotSettings(records: Pick<LedgerStore, "read" | "write">, seal: Seal): SnapshotSettings {
  const read = async <T>(key: string, signal: AbortSignal) => (await records.read<T>(key, signal))?.value;
  const write = (key: string, value: unknown, signal: AbortSignal) => records.write([{ key, value }], signal);
  return {
    lock: async (signal) => {
      const sealed = await read<string>(snapshotLockRecord, signal);
      return sealed && seal.open(sealed, snapshotLockRecord);
    },
    // Sealed, because it allows to forge snapshots of the cluster.
    setLock: (lock, signal) => write(snapshotLockRecord, seal.seal(lock, snapshotLockRecord), signal),
    schedule: (signal) => read<SnapshotSchedule>(scheduleKey, signal),
    store: async (signal) => {
      const sealed = await read<string>(snapshotStoreRecord, signal);
      return sealed === undefined ? undefined : (JSON.parse(seal.open(sealed, snapshotStoreRecord)) as S3Options);
    },
    setStore: (store, signal) =>
      write(snapshotStoreRecord, store && seal.seal(JSON.stringify(store), snapshotStoreRecord), signal),
    taken: (signal) => read<SnapshotTaken>(takenKey, signal),
    setTaken: (taken, signal) => write(takenKey, taken, signal),
    setSchedule: (schedule, signal) => write(scheduleKey, schedule, signal),
  };
}

export function withoutStore(): AppError {
  return new AppError("conflict", "cannot use a store for snapshots: the cluster has none", {
    remedy: "Set one with 'k8s snapshot store --url URL --bucket NAME --credentials FILE'.",
  });
}

export function withoutKey(): AppError {
  return new AppError("conflict", "cannot save a snapshot: the cluster has no key for snapshots", {
    remedy: "Create one with 'k8s snapshot key --out FILE', and keep the file outside of the cluster.",
  });
}
