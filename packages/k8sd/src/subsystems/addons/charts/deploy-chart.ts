import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { namespaces } from "../../../core/kube/resources.ts";
import type { Chart } from "../content.ts";
import { dataHolders } from "../objects/holds-data.ts";
import { keyOf, type ObjectId, titleOf } from "../objects/object-id.ts";
import { keepAnnotation } from "../objects/ownership.ts";
import type { OwnRelease } from "../records.ts";
import type { Run } from "../run.ts";
import { planRelease, type ReleasePlan } from "./plan-release.ts";
import { objectsOfManifest } from "./release-objects.ts";
import { createRevisions, type Revision, type Revisions } from "./revisions.ts";
import {
  digestOf,
  helmDeadlineMs,
  historyFlag,
  releaseFlags,
  releaseTitle,
  upgradeCommand,
} from "./upgrade-command.ts";

/** An upgrade failed, and the previous revision runs again. Another attempt would disturb it for the same result. */
export class RolledBack extends Error {}

/** Installs or upgrades a release, from any state in which an interruption has left it. */
export async function deployChart(chart: Chart, run: Run): Promise<void> {
  const { name, namespace, timeoutMs } = chart;
  const revisions = createRevisions(run.kube, chart, run.signal);
  const known = run.inventory.release(chart);
  const history = await revisions.list();
  const plan = planRelease({
    addon: run.wanted.name,
    digest: digestOf(chart),
    history,
    wasInterrupted: known?.isBusy === true,
    takesOwnership: chart.takesOwnership,
    isRepair: run.wanted.order === "repair",
    timeoutMs,
    now: run.now(),
  });
  refuseBlocked(chart, plan);
  const before = known?.objects ?? [];
  const record = (state: Pick<OwnRelease, "isBusy" | "objects">) =>
    run.inventory.setRelease({ name, namespace, timeoutMs, ...state });
  const lastObjects = async () => idsOf((await revisions.list()).at(-1), chart, revisions, run);
  if (plan.kind === "deploy") {
    await run.report(`${plan.good === undefined ? "installing" : "upgrading"} the ${releaseTitle(chart)}`);
    await record({ isBusy: true, objects: before });
    try {
      if (plan.unblock !== undefined) await revisions.markFailed(plan.unblock);
      // A rollback to a release that was unhealthy would only take a fix back.
      const wasHealthy = history.at(-1) !== plan.good || (await run.health.problems(before, run.signal)).length === 0;
      await upgrade(chart, plan, wasHealthy, revisions, run);
    } catch (error) {
      if (error instanceof RolledBack) await record({ isBusy: false, objects: await lastObjects() });
      throw error;
    }
  }
  const objects = await lastObjects();
  const present = new Set(objects.map(keyOf));
  const dropped = before.filter((id) => !present.has(keyOf(id)));
  for (const id of await dataHolders(dropped, run)) run.keep(`${titleOf(id)}: it may hold data`);
  await record({ isBusy: false, objects });
}

export function refuseBlocked(chart: Chart, plan: ReleasePlan): void {
  const what = `${chart.place}: cannot deploy the ${releaseTitle(chart)}`;
  if (plan.kind === "wait") throw new AppError("unavailable", `${what}: another Helm has left it ${plan.status}`);
  if (plan.kind !== "foreign") return;
  const why = plan.addon === undefined ? "it was installed with Helm" : `it belongs to the add-on ${plan.addon}`;
  throw new AppError("conflict", `${what}: ${why}`, {
    remedy: "Choose another name, or adopt it with --take-ownership or spec.takeOwnership.",
  });
}

async function upgrade(
  chart: Chart,
  plan: Extract<ReleasePlan, { kind: "deploy" }>,
  wasHealthy: boolean,
  revisions: Revisions,
  run: Run,
): Promise<void> {
  const { signal } = run;
  await using work = await run.helm.workspace();
  const helm = (verb: string, args: readonly string[]) =>
    work.run(args, {
      what: `${chart.place}: cannot ${verb} the ${releaseTitle(chart)}`,
      timeoutMs: helmDeadlineMs(chart),
      signal,
    });
  const deployed = async () => (await revisions.list()).findLast(({ status }) => status === "deployed");
  const rollBack = async ({ version }: Revision): Promise<void> => {
    await run.report(`rolling the ${releaseTitle(chart)} back to revision ${version}`);
    await protectData(chart, revisions, run);
    const flags = [...releaseFlags(chart), historyFlag, "--server-side=true", "--force-conflicts"];
    await helm("roll back", ["rollback", chart.name, String(version), ...flags]);
  };

  if (chart.createsNamespace) await createNamespace(chart.namespace, run);
  if (plan.rollsBackFirst && plan.good !== undefined) {
    await rollBack(plan.good).catch((error: unknown) => {
      signal.throwIfAborted();
      // The new content may be the fix for this too.
      run.log.warn({ error: errorText(error) }, "Cannot roll back");
    });
  }
  await protectData(chart, revisions, run);
  const command = await upgradeCommand(run.wanted.name, chart, work.path);
  const previous = (await revisions.list()).at(-1);
  try {
    const waits = plan.good !== undefined && wasHealthy;
    await helm(plan.good === undefined ? "install" : "upgrade", [...command, ...(waits ? ["--wait"] : [])]);
  } catch (error) {
    signal.throwIfAborted();
    const [last, good] = [(await revisions.list()).at(-1), await deployed()];
    if (last === undefined || last.version === previous?.version || good === undefined || good.version === last.version)
      throw error;
    const problems = await run.health.problems(await idsOf(last, chart, revisions, run), signal);
    if (last.status !== "failed") await revisions.markFailed(last);
    await rollBack(good);
    const why = [errorText(error), ...problems.slice(0, 1)].join(". ");
    throw new RolledBack(`${why.replace(/\.$/, "")}. The release was rolled back to revision ${good.version}.`);
  }
}

async function idsOf(revision: Revision | undefined, chart: Chart, revisions: Revisions, run: Run) {
  if (revision === undefined) return [];
  return (await objectsOfManifest(await revisions.manifest(revision), chart, run)).map(({ id }): ObjectId => id);
}

/** Helm deletes what a chart no longer has, unless the live object has this annotation. */
async function protectData(chart: Chart, revisions: Revisions, run: Run): Promise<void> {
  const history = await revisions.list();
  for (const revision of new Set([history.findLast(({ status }) => status === "deployed"), history.at(-1)])) {
    for (const id of await dataHolders(await idsOf(revision, chart, revisions, run), run)) {
      const resource = await run.discovery.ofKind(id);
      if (resource === undefined) continue;
      const patch = { metadata: { annotations: { [keepAnnotation]: "keep" } } };
      await run.kube.patch(resource, id, patch, { signal: run.signal, fieldManager: "k8sd-addons" });
    }
  }
}

/** Leaves an existing Namespace as it is. */
async function createNamespace(name: string, { kube, signal }: Run): Promise<void> {
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
  await kube.create(namespaces, namespace, { signal }).catch((error: unknown) => {
    if (!isKind(error, "conflict")) throw error;
  });
}
