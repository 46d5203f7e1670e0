import type { FetchSnapshotRequest, Snapshot, SnapshotStore } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../../core/host/paths.ts";
import type { Self } from "../../core/node/record.ts";
import { deferredRun } from "../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../core/operations/runner.ts";
import { planFetch } from "./fetch-plan.ts";
import { checkedDirectory, checkedName, type SnapshotLocation } from "./list.ts";
import type { S3Options } from "./s3/request.ts";
import { storeOptions } from "./s3-store.ts";
import { type SnapshotSettings, withoutStore } from "./settings.ts";

export interface FetchApiDeps {
  readonly paths: Pick<Paths, "snapshots">;
  readonly runner: Pick<Runner, "find" | "start">;
  readonly settings: () => Promise<SnapshotSettings>;
  readonly identity: { read(): Self | undefined };
}

export interface FetchOrder extends Omit<FetchSnapshotRequest, "timeout" | "at"> {
  /** Undefined for the cluster's store. */
  readonly at?: SnapshotStore | undefined;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

/** Allows hundreds of gigabytes over a slow connection. */
const maxFetchMs = 24 * 3_600_000;
const settingsMs = 10_000;

export function createFetch(deps: FetchApiDeps, describe: (place: SnapshotLocation) => Promise<Snapshot>) {
  /** Returns the given store, or the cluster's. */
  async function storeAt(at: SnapshotStore | undefined, signal: AbortSignal): Promise<S3Options> {
    if (at !== undefined) return storeOptions(at);
    const remedy = "Name it with --url, --bucket and --credentials.";
    if (deps.identity.read() === undefined) {
      throw new AppError("invalid", "cannot choose a store: this machine is not a member of a cluster", { remedy });
    }
    const known = await deps
      .settings()
      .then((settings) => settings.store(signal))
      .catch((cause: unknown) => {
        // The datastore often does not answer when snapshots are needed.
        const text = `cannot read the cluster's store: ${errorText(cause)}`;
        throw new AppError("unavailable", text, { cause, remedy });
      });
    if (known === undefined) throw withoutStore();
    return known;
  }

  async function begin({ directory, name, at, timeoutMs }: FetchOrder, requestId: string): Promise<OperationRun> {
    const input = { directory: checkedDirectory(directory || deps.paths.snapshots), name: checkedName(name) };
    const store = await storeAt(at, AbortSignal.timeout(settingsMs));
    const limit = Math.min(timeoutMs === 0 ? maxFetchMs : timeoutMs, maxFetchMs);
    return deps.runner.start(planFetch(input, requestId), { secret: store, timeoutMs: limit });
  }

  return {
    storeAt,

    fetch(order: FetchOrder, { requestId }: { readonly requestId: string }): OperationRun<Snapshot> {
      const known = deps.runner.find(requestId);
      const run = deferredRun<SnapshotLocation>(
        requestId,
        known === undefined ? begin(order, requestId) : Promise.resolve(known),
      );
      const result = run.result.then(describe);
      result.catch(() => {
        // The caller gets the error; without one it must not end the daemon.
      });
      return { ...run, result };
    },
  };
}
