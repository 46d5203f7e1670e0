import { AppError } from "@k8sd/lib/app-error.ts";
import { type SnapshotSchedule, snapshotScheduleKey } from "../../core/ledger/snapshot-schedule.ts";
import type { LedgerStore } from "../../core/ledger/store.ts";
import type { Seal } from "../../core/secrets/seal.ts";
import { snapshotLockRecord, snapshotStoreRecord } from "../../core/secrets/sealed-records.ts";
import type { S3Options } from "./s3/request.ts";

/** Results of the schedule. */
export interface SnapshotTaken {
  /** Time of the last successful snapshot. */
  readonly at?: number;
  readonly path?: string;
  /** Time of the last failure since then. */
  readonly failedAt?: number;
  readonly error?: string;
}

/** What the cluster knows of its backups. */
export interface BackupState {
  readonly schedule?: SnapshotSchedule | undefined;
  readonly taken?: SnapshotTaken | undefined;
  /** True once the administrator has created a key. */
  readonly hasKey: boolean;
  /** True after `k8s snapshot schedule --off`. */
  readonly isOff: boolean;
  /** Time of the last snapshot of `k8s snapshot save`. */
  readonly savedAt?: number | undefined;
}

const takenKey = "k8sd/snapshots/taken";
const offKey = "k8sd/snapshots/off";
const savedKey = "k8sd/snapshots/saved";

/** The cluster's settings for snapshots, in the datastore. */
export interface SnapshotSettings {
  /** The public key that encrypts snapshots; undefined until the administrator creates a key. */
  lock(signal: AbortSignal): Promise<string | undefined>;
  setLock(lock: string, signal: AbortSignal): Promise<void>;
  /** Takes one request to the datastore. */
  state(signal: AbortSignal): Promise<BackupState>;
  setSchedule(schedule: SnapshotSchedule | undefined, signal: AbortSignal): Promise<void>;
  /** The cluster's S3-compatible store, if any. */
  store(signal: AbortSignal): Promise<S3Options | undefined>;
  setStore(store: S3Options | undefined, signal: AbortSignal): Promise<void>;
  setSavedAt(at: number, signal: AbortSignal): Promise<void>;
  setTaken(taken: SnapshotTaken, signal: AbortSignal): Promise<void>;
}

export function createSnapshotSettings(
  records: Pick<LedgerStore, "read" | "readAll" | "write">,
  seal: Seal,
): SnapshotSettings {
  const read = async <T>(key: string, signal: AbortSignal) => (await records.read<T>(key, signal))?.value;
  const write = (key: string, value: unknown, signal: AbortSignal) => records.write([{ key, value }], signal);
  return {
    lock: async (signal) => {
      const sealed = await read<string>(snapshotLockRecord, signal);
      return sealed && seal.open(sealed, snapshotLockRecord);
    },
    // Sealed, because it allows to forge snapshots of the cluster.
    setLock: (lock, signal) => write(snapshotLockRecord, seal.seal(lock, snapshotLockRecord), signal),
    state: async (signal) => {
      const keys = [snapshotScheduleKey, takenKey, snapshotLockRecord, offKey, savedKey];
      const [schedule, taken, lock, off, saved] = await records.readAll(keys, signal);
      return {
        schedule: schedule?.value as SnapshotSchedule | undefined,
        taken: taken?.value as SnapshotTaken | undefined,
        hasKey: lock !== undefined,
        isOff: off !== undefined,
        savedAt: saved?.value as number | undefined,
      };
    },
    store: async (signal) => {
      const sealed = await read<string>(snapshotStoreRecord, signal);
      return sealed === undefined ? undefined : (JSON.parse(seal.open(sealed, snapshotStoreRecord)) as S3Options);
    },
    setStore: (store, signal) =>
      write(snapshotStoreRecord, store && seal.seal(JSON.stringify(store), snapshotStoreRecord), signal),
    setSavedAt: (at, signal) => write(savedKey, at, signal),
    setTaken: (taken, signal) => write(takenKey, taken, signal),
    setSchedule: (schedule, signal) =>
      records.write(
        [
          { key: snapshotScheduleKey, value: schedule },
          { key: offKey, value: schedule === undefined ? true : undefined },
        ],
        signal,
      ),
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
