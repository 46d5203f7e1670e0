import { isDeepStrictEqual } from "node:util";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { sleep, untilAborted } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { RolledBack } from "./charts/deploy-chart.ts";
import type { Helm } from "./charts/helm.ts";
import { waitsFor } from "./dependencies.ts";
import { deployAddon, noContent } from "./deploy-addon.ts";
import { openCluster } from "./objects/cluster.ts";
import { keyOf, type ObjectId } from "./objects/object-id.ts";
import type { HealthWatch } from "./objects/watch-health.ts";
import { type AddonRecords, type Addons, isRemoving, type Reached, type Wanted } from "./records.ts";
import { allObjects, openInventory } from "./run.ts";

export interface KeeperDeps {
  readonly records: AddonRecords;
  readonly kube: () => Promise<KubeClient>;
  readonly helm: Helm;
  readonly health: HealthWatch;
  readonly log: Logger;
  readonly now: () => number;
  readonly addons: () => Addons;
  /** Aborts at the next change of an add-on or of an object's health. */
  readonly nextChange: () => AbortSignal;
  /** @returns false when this node's API server is away, which says nothing about the add-on */
  readonly mayContinue: () => Promise<boolean>;
}

const [firstRetryMs, lastRetryMs] = [2_000, 300_000];
/** The reason why a Pod does not start can change without a change of its workload. */
const unhealthyMs = 15_000;
const restMs = 250;
const maxKept = 50;

/** Carries out one order for an add-on, and then reports its health until the signal. */
export async function keepAddon(wanted: Wanted, deps: KeeperDeps, signal: AbortSignal): Promise<void> {
  const { name, id } = wanted;
  const { records, health, now } = deps;
  const log = deps.log.child({ addon: name });
  const known = deps.addons().get(name)?.reached;
  let reached = known?.id === id ? known : undefined;
  const kept = new Set(reached?.kept);
  let objects: readonly ObjectId[] | undefined;
  let failures = 0;

  async function reach(state: Reached["state"], message: string, outcome = reached?.outcome): Promise<void> {
    const next = { name, id, state, message, ...(outcome && { outcome }), kept: [...kept].slice(0, maxKept) };
    if (isDeepStrictEqual({ ...next, at: reached?.at }, reached)) return;
    await records.reach({ ...next, at: now() }, signal);
    if (state !== reached?.state || outcome === undefined) log.info({ state, message }, "Add-on changed");
    reached = { ...next, at: now() };
  }

  async function objectsOfOthers(): Promise<ReadonlyMap<string, string>> {
    const found = new Map<string, string>();
    for (const [other, addon] of deps.addons()) {
      if (other === name || isRemoving(addon.wanted)) continue;
      for (const each of allObjects(await records.inventory(other, signal))) found.set(keyOf(each), other);
    }
    return found;
  }

  async function deploy(): Promise<void> {
    const report = async (step: string): Promise<void> => {
      // The error of the last attempt stays visible during the next one.
      if (failures === 0) await reach(isRemoving(wanted) ? "removing" : "applying", step);
    };
    await report("");
    await deployAddon(isRemoving(wanted) ? noContent : await records.content(wanted, signal), {
      ...openCluster(await deps.kube(), signal),
      wanted,
      inventory: await openInventory(records, name, signal),
      helm: deps.helm,
      health,
      log,
      now,
      report,
      keep: (text) => kept.add(text),
      objectsOfOthers,
    });
  }

  /** @returns the time after which to look again without a change */
  async function step(): Promise<number | undefined> {
    if (reached?.outcome === "rolled-back") return undefined;
    if (reached?.outcome === undefined) {
      const obstacle = waitsFor(wanted, deps.addons());
      if (obstacle !== undefined) return void (await reach("waiting", obstacle));
      await deploy();
      if (isRemoving(wanted)) return void (await records.forget(wanted, [...kept].slice(0, maxKept), signal));
      health.refresh();
    }
    objects ??= allObjects(await records.inventory(name, signal));
    const [first, ...others] = await health.problems(objects, signal);
    if (first === undefined) return void (await reach("ready", "", "applied"));
    const more = others.length === 0 ? "" : ` (and ${others.length} more)`;
    const remedy = first.endsWith(" is missing") ? `. 'k8s addon apply ${name}' creates it again.` : "";
    await reach("not-ready", `${first}${more}${remedy}`, "applied");
    return unhealthyMs;
  }

  async function fail(error: unknown): Promise<void> {
    if (error instanceof RolledBack) return reach("failed", error.message, "rolled-back");
    if (!(await deps.mayContinue())) return;
    const isTemporary = error instanceof AppError && error.retryable;
    if (reached?.outcome === "applied") await reach("not-ready", `its health is not known: ${errorReport(error)}`);
    else await reach(isTemporary ? "waiting" : "failed", errorReport(error));
  }

  while (!signal.aborted) {
    const changed = AbortSignal.any([signal, deps.nextChange()]);
    try {
      const pauseMs = await step();
      failures = 0;
      await pause(pauseMs, changed);
      await pause(restMs, signal);
    } catch (error) {
      if (signal.aborted) return;
      await fail(error).catch((cause: unknown) => log.warn({ error: errorReport(cause) }, "Cannot record the state"));
      const longest = reached?.state === "failed" ? lastRetryMs : unhealthyMs;
      await pause(Math.min(firstRetryMs * 2 ** failures++, longest), signal);
    }
  }
}

/** Ends early, without an error, when the signal aborts. */
async function pause(milliseconds: number | undefined, signal: AbortSignal): Promise<void> {
  if (milliseconds === undefined) await untilAborted(signal);
  else await sleep(milliseconds, signal).catch(() => undefined);
}
