import { deployChart } from "./charts/deploy-chart.ts";
import { uninstallChart } from "./charts/uninstall-chart.ts";
import type { Content } from "./content.ts";
import { applyTargets, findTargets, tryTarget } from "./objects/apply-objects.ts";
import { isCustom, keyOf, type ObjectId, uniqueIds } from "./objects/object-id.ts";
import { stageOf, stages } from "./objects/order.ts";
import { addonOf } from "./objects/ownership.ts";
import { pruneObjects } from "./objects/prune-objects.ts";
import { isSameRelease, type Run } from "./run.ts";

export const noContent: Content = { namespace: "", objects: [], charts: [], dependsOn: [], takesOwnership: false };

/** Brings the cluster to exactly this content of an add-on. Safe to repeat after an interruption at any point. */
export async function deployAddon(content: Content, run: Run): Promise<void> {
  const { inventory, wanted } = run;
  const { name } = wanted;
  // All objects are checked before the first is changed.
  for (const target of await findTargets(name, content, content.objects, run)) {
    await tryTarget(name, content, target, run);
  }
  const applied: ObjectId[] = [];
  for (const stage of stages) {
    if (stage === "custom") {
      for (const chart of content.charts) {
        await deployChart(chart, run);
        run.discovery.forget();
      }
    }
    const objects = content.objects.filter(({ object }) => stageOf(object) === stage);
    const targets = await findTargets(name, content, objects, run);
    applied.push(...targets.map(({ id }) => id));
    await inventory.setObjects(uniqueIds([...inventory.current().objects, ...applied]));
    await applyTargets(name, targets, run);
  }

  const present = new Set(applied.map(keyOf));
  const surplus = inventory.current().objects.filter((id) => !present.has(keyOf(id)));
  const prune = (ids: readonly ObjectId[]) => pruneObjects(ids, (live) => addonOf(live) === name, run);
  await prune(surplus.filter(isCustom));
  for (const release of inventory.current().releases.toReversed()) {
    if (!content.charts.some((chart) => isSameRelease(chart, release))) await uninstallChart(release, run);
  }
  await prune(surplus.filter((id) => !isCustom(id)));
  await inventory.setObjects(applied);
}
