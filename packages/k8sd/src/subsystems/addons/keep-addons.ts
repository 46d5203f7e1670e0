import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { isTaken, withClusterLock } from "../../core/ledger/lock.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { type KeeperDeps, keepAddon } from "./keep-addon.ts";
import { watchHealth } from "./objects/watch-health.ts";
import { type AddonRecords, type Addons, createAddonRecords, type RecordsDeps } from "./records.ts";

export interface KeepDeps extends RecordsDeps, Pick<KeeperDeps, "kube" | "helm" | "log"> {
  readonly datastore: () => Promise<Datastore>;
}

/** Another control plane takes over within this time and that of the lock. */
const takeOverMs = 3_000;

/** Keeps the add-ons from one control plane at a time. Without add-ons, it only has a watch of the datastore. */
export function keepAddons(deps: KeepDeps): Controller {
  return {
    name: "keep-addons",
    reconcile: async (signal) => {
      const datastore = await deps.datastore();
      const records = createAddonRecords(datastore, deps);
      if (!(await untilAny(records, signal)) || !(await isReady(await deps.kube(), signal))) return takeOverMs;
      // With the caller's signal, the lock would expire instead of being released when k8sd stops.
      const lock = { name: "keep-addons", signal: new AbortController().signal, waitMs: 0 };
      try {
        await withClusterLock(datastore, lock, (held) => lead(records, deps, AbortSignal.any([signal, held])));
        return 100;
      } catch (error) {
        if (!isTaken(error)) throw error;
        return takeOverMs;
      }
    },
  };
}

async function untilAny(records: AddonRecords, signal: AbortSignal): Promise<boolean> {
  for await (const addons of records.follow(signal)) if (addons.size > 0) return true;
  return false;
}

/** Gives each add-on a loop of its own, so that a broken one holds up no other. A new order ends the work on the one before. */
async function lead(records: AddonRecords, deps: KeepDeps, held: AbortSignal): Promise<void> {
  const resigned = new AbortController();
  const signal = AbortSignal.any([held, resigned.signal]);
  let change = new AbortController();
  const notify = (): void => {
    change.abort();
    change = new AbortController();
  };
  let addons: Addons = new Map();
  const keeper: KeeperDeps = {
    ...deps,
    records,
    health: watchHealth(deps.kube, notify, signal),
    addons: () => addons,
    nextChange: () => change.signal,
    mayContinue: async () => {
      if (
        !(await deps.kube().then(
          (kube) => isReady(kube, signal),
          () => false,
        ))
      )
        resigned.abort();
      return !signal.aborted;
    },
  };
  const loops = new Map<
    string,
    { readonly id: string; readonly stop: AbortController; readonly done: Promise<void> }
  >();
  try {
    for await (addons of records.follow(signal)) {
      if (addons.size === 0) return;
      for (const [name, { id, stop }] of loops) if (addons.get(name)?.wanted.id !== id) stop.abort();
      for (const [name, { wanted }] of addons) {
        const before = loops.get(name);
        if (before?.id === wanted.id) continue;
        const stop = new AbortController();
        const run = () => keepAddon(wanted, keeper, AbortSignal.any([signal, stop.signal]));
        loops.set(name, { id: wanted.id, stop, done: (before?.done ?? Promise.resolve()).then(run) });
      }
      notify();
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    resigned.abort();
    // The next holder of the lock relies on the end of Helm.
    await Promise.all([...loops.values()].map(({ done }) => done));
  }
}

const isReady = (kube: KubeClient, signal: AbortSignal): Promise<boolean> =>
  kube.raw("/readyz", { signal }).then(
    () => true,
    () => false,
  );
