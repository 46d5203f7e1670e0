import { randomUUID } from "node:crypto";
import type { ListSnapshotsRequest, ListSnapshotsResponse, Snapshot, SnapshotKeyResponse } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../../core/host/paths.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { Self } from "../../core/node/record.ts";
import { deferredRun } from "../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../core/operations/runner.ts";
import { createFetch } from "./fetch.ts";
import { createSnapshotKey, keyIdOf } from "./format/key.ts";
import {
  checkedDirectory,
  type SnapshotLocation,
  type StoredSnapshot,
  snapshotName,
  snapshotsIn,
  snapshotsInStore,
} from "./list.ts";
import { createSnapshotStore } from "./s3-store.ts";
import { planSave, type SaveInput } from "./save-plan.ts";
import { createSchedule, type ScheduleDeps } from "./schedule.ts";
import { createSnapshotSettings, type SnapshotSettings, withoutKey, withoutStore } from "./settings.ts";

export interface SnapshotsDeps
  extends Pick<ScheduleDeps, "self" | "members">,
    Pick<NodeContext, "log" | "now" | "seal" | "connections"> {
  readonly paths: Paths;
  readonly identity: { read(): Self | undefined };
  readonly runner: Pick<Runner, "find" | "start">;
}

export type Snapshots = ReturnType<typeof createSnapshots>;

export interface SaveOrder extends Pick<SaveInput, "origin" | "reserveBytes"> {
  /** "" for the node's default. */
  readonly directory: string;
  /** True to save to the cluster's store. */
  readonly store: boolean;
  /** Number of snapshots to keep; 0 for all. */
  readonly keep: number;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

/** Gigabytes take minutes. */
const maxSaveMs = 3_600_000;
/** Time for the checks before the operation. */
const checkMs = 10_000;
/** A store may be slow. */
const listMs = 60_000;

/** Snapshots with the cluster's datastore and the secrets that a restore needs. */
export function createSnapshots(deps: SnapshotsDeps) {
  const settings = async (): Promise<SnapshotSettings> =>
    createSnapshotSettings(createLedgerStore(await deps.connections().datastore()), await deps.seal());

  async function begin(order: SaveOrder, requestId: string): Promise<OperationRun> {
    const signal = AbortSignal.timeout(checkMs);
    const directory = checkedDirectory(order.directory || deps.paths.snapshots);
    const known = await settings();
    const localKey = (await known.lock(signal)) === undefined;
    // Only the default schedule runs without a key. A snapshot that may leave the machine needs the administrator's.
    if (localKey && order.origin !== "scheduled") throw withoutKey();
    if (order.store && (await known.store(signal)) === undefined) throw withoutStore();
    const [id, createdAt] = [randomUUID(), deps.now()];
    const { store, keep, origin, reserveBytes } = order;
    const name = snapshotName(createdAt, id);
    const input = { id, directory, store, name, createdAt, keep, origin, reserveBytes, localKey };
    const timeoutMs = Math.min(order.timeoutMs === 0 ? maxSaveMs : order.timeoutMs, maxSaveMs);
    return deps.runner.start(planSave(input, requestId), { timeoutMs });
  }

  async function listed(
    { directory, store, at }: ListSnapshotsRequest,
    signal: AbortSignal,
  ): Promise<readonly StoredSnapshot[]> {
    if (!store && at === undefined) return snapshotsIn(directory);
    return snapshotsInStore(await storeAt(at, signal), deps.now, signal);
  }

  async function describe({ directory, store, name }: SnapshotLocation): Promise<Snapshot> {
    const signal = AbortSignal.timeout(listMs);
    const all = store
      ? await snapshotsInStore(await storeAt(undefined, signal), deps.now, signal, name)
      : await snapshotsIn(directory);
    const found = all.find((snapshot) => snapshot.name === name);
    if (found !== undefined) return snapshotView(found);
    throw new AppError("not-found", `cannot describe the snapshot ${name}: it is no longer in ${directory}`);
  }

  /** Keeps the status from asking for a backup. */
  async function recordSaved(): Promise<void> {
    try {
      await (await settings()).setSavedAt(deps.now(), AbortSignal.timeout(checkMs));
    } catch (error) {
      deps.log.warn({ error: errorText(error) }, "Cannot record the snapshot's time");
    }
  }

  const { schedule, setSchedule } = createSchedule({ ...deps, settings });
  const { storeAt, fetch } = createFetch({ ...deps, settings }, describe);
  const { store, setStore } = createSnapshotStore({ ...deps, settings });
  return {
    settings,
    schedule,
    setSchedule,
    store,
    setStore,
    fetch,

    /** Returns the key to the administrator. The cluster keeps only the public part. */
    async createKey({ replace }: { readonly replace: boolean }, signal: AbortSignal): Promise<SnapshotKeyResponse> {
      const stored = await settings();
      const before = await stored.lock(signal);
      if (before !== undefined && !replace) {
        throw new AppError(
          "conflict",
          `cannot create a key for snapshots: the cluster has the key ${keyIdOf(before)}`,
          {
            remedy: "Add --replace to replace it. Existing snapshots still need the old key.",
          },
        );
      }
      const { text, lock } = createSnapshotKey();
      await stored.setLock(lock, signal);
      return { key: text, id: keyIdOf(lock) };
    },

    async list(request: ListSnapshotsRequest, signal: AbortSignal): Promise<ListSnapshotsResponse> {
      const directory = checkedDirectory(request.directory || deps.paths.snapshots);
      const all = await listed({ ...request, directory }, signal);
      const inStore = request.store || request.at !== undefined;
      return { directory: inStore ? "the store" : directory, snapshots: all.map(snapshotView) };
    },

    save(order: SaveOrder, { requestId }: { readonly requestId: string }): OperationRun<Snapshot> {
      const known = deps.runner.find(requestId);
      const run = deferredRun<SnapshotLocation>(
        requestId,
        known === undefined ? begin(order, requestId) : Promise.resolve(known),
      );
      const result = run.result.then(async (location) => {
        if (known === undefined && order.origin !== "scheduled") await recordSaved();
        return describe(location);
      });
      result.catch(() => {
        // The caller gets the error; without one it must not end the daemon.
      });
      return { ...run, result };
    },
  };
}

function snapshotView({ name, path, bytes, header, problem }: StoredSnapshot): Snapshot {
  if (header === undefined) return { name, path, bytes, ...(problem === undefined ? {} : { problem }) };
  const { cluster, node, engine, revision, keys, createdAt, versions, key, origin } = header;
  const created = new Date(createdAt).toISOString();
  return {
    name,
    path,
    bytes,
    content: {
      created,
      cluster: cluster.id,
      epoch: cluster.epoch,
      node,
      engine,
      revision,
      keys,
      versions,
      key: key.id,
      origin,
    },
  };
}
