import { errorReport } from "@k8sd/lib/app-error.ts";
import { sleep, untilAborted } from "@k8sd/lib/wait.ts";
import type { Core } from "../../../core/core.ts";
import { followObjects } from "../../../core/kube/follow-objects.ts";
import { type Claim, claims, persistentVolumes } from "../../../core/kube/resources.ts";
import { warnAbout } from "../../../core/kube/warn.ts";
import { isTaken, withClusterLock } from "../../../core/ledger/lock.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { type Cluster, type OpenCluster, storageConfig } from "../cluster.ts";
import { type LocalVolume, localVolumeOf } from "../local-volume.ts";
import { findTasks, type Task } from "./find-tasks.ts";

type Deps = Pick<Core, "config" | "self" | "connections" | "log" | "now">;

const takeOverMs = 5_000;
/** How often a node is asked for the usage of a volume. */
const repeatMs = 30_000;
const firstRetryMs = 1_000;
/** An Event lasts an hour. */
const remindMs = 1_800_000;

/** Creates, grows, watches and deletes volumes, from one control plane at a time. */
export function manageVolumes(deps: Deps, open: OpenCluster): Controller {
  return {
    name: "manage-volumes",
    reconcile: async (signal) => {
      const isEnabled = storageConfig(deps).enabled;
      const ended = new AbortController();
      const unsubscribe = deps.config.onChange(() => storageConfig(deps).enabled !== isEnabled && ended.abort());
      const until = AbortSignal.any([signal, ended.signal]);
      // With the caller's signal, the lock would expire instead of being released when k8sd stops.
      const lock = { name: "manage-volumes", signal: new AbortController().signal, waitMs: 0 };
      try {
        if (!isEnabled) await untilAborted(until);
        else {
          await withClusterLock(await deps.connections().datastore(), lock, (held) =>
            follow(deps, open, AbortSignal.any([until, held])),
          );
        }
      } catch (error) {
        if (isTaken(error)) return takeOverMs;
        if (!until.aborted) throw error;
      } finally {
        unsubscribe();
      }
      return 0;
    },
  };
}

async function follow(deps: Deps, open: OpenCluster, signal: AbortSignal): Promise<void> {
  const { kube } = await open();
  const ended = new AbortController();
  const until = AbortSignal.any([signal, ended.signal]);
  const workers = new Map<string, Worker>();
  const seen: { claims?: readonly Claim[]; volumes?: readonly LocalVolume[] } = {};

  function update(change: typeof seen): void {
    Object.assign(seen, change);
    if (seen.claims === undefined || seen.volumes === undefined) return;
    const tasks = new Map(findTasks(seen.claims, seen.volumes).map((task) => [task.key, task]));
    for (const [key, worker] of workers) worker.assign(tasks.get(key));
    for (const [key, task] of tasks) {
      if (!workers.has(key))
        workers.set(
          key,
          startWorker(task, () => workers.delete(key), { ...deps, open }, until),
        );
    }
  }

  try {
    await Promise.all([
      followObjects(kube, claims, slim, (all) => update({ claims: [...all.values()] }), until),
      followObjects(
        kube,
        persistentVolumes,
        (object) => localVolumeOf(slim(object)),
        (all) => update({ volumes: [...all.values()] }),
        until,
      ),
    ]);
  } finally {
    ended.abort();
  }
}

function slim<T extends Pick<Claim, "metadata">>(object: T): T {
  const { managedFields: _fields, ...metadata } = object.metadata ?? {};
  return { ...object, metadata };
}

interface Worker {
  /** @param task undefined ends the worker after its current run */
  assign(task: Task | undefined): void;
}

/** Repeats the task of one object, so that a slow node delays no other volume. */
function startWorker(first: Task, onEnd: () => void, deps: Deps & { open: OpenCluster }, signal: AbortSignal): Worker {
  let task: Task | undefined = first;
  let changed = new AbortController();
  let warned = { message: "", at: 0 };

  async function report({ key, failure }: Task, message: string, { kube }: Cluster): Promise<void> {
    const now = deps.now();
    if (signal.aborted || (message === warned.message && now - warned.at < remindMs)) return;
    deps.log.warn({ object: key, error: message }, "Cannot manage a volume");
    if (failure) await warnAbout({ apiVersion: "v1", ...failure }, { ...failure, message }, kube, { now, signal });
    warned = { message, at: now };
  }

  async function work(): Promise<void> {
    for (let failures = 0; task !== undefined && !signal.aborted; ) {
      const current = task;
      changed = new AbortController();
      try {
        await current.run(await deps.open(), signal);
        failures = 0;
      } catch (error) {
        failures += 1;
        await deps
          .open()
          .then((cluster) => report(current, errorReport(error), cluster))
          .catch(() => {
            // The next failure is reported.
          });
      }
      const pauseMs = failures === 0 ? repeatMs : Math.min(firstRetryMs * 2 ** (failures - 1), repeatMs);
      await sleep(pauseMs, AbortSignal.any([signal, changed.signal])).catch(() => {
        // The loop's condition decides.
      });
    }
    onEnd();
  }

  void work();
  return {
    assign: (next) => {
      if (next?.inputs !== task?.inputs) changed.abort();
      task = next;
    },
  };
}
