import type { AddonChange } from "@k8sd/api-types";
import { structuredPatch } from "diff";
import { stringify } from "yaml";
import { refuseBlocked } from "./charts/deploy-chart.ts";
import type { Helm } from "./charts/helm.ts";
import { planRelease } from "./charts/plan-release.ts";
import { objectsOfManifest, type ReleaseObject } from "./charts/release-objects.ts";
import { createRevisions } from "./charts/revisions.ts";
import { digestOf, releaseTitle, upgradeCommand } from "./charts/upgrade-command.ts";
import { type Chart, type Content, isRecord, type UserObject } from "./content.ts";
import { findTargets, tryTarget, withoutServerFields } from "./objects/apply-objects.ts";
import { type Cluster, readLive } from "./objects/cluster.ts";
import { createDataCheck, dataHolders } from "./objects/holds-data.ts";
import { keyOf, type ObjectId, titleOf } from "./objects/object-id.ts";
import { addonOf, keepAnnotation } from "./objects/ownership.ts";
import { isMarkedToKeep } from "./objects/prune-objects.ts";
import type { Inventory } from "./records.ts";
import { isSameRelease } from "./run.ts";

const renderMs = 50_000;
/** Comparing takes the daemon's only thread. */
const diffMs = 300;

/** Finds what applying this content would change, without changing anything. */
export async function previewAddon(
  name: string,
  content: Content,
  inventory: Inventory,
  helm: Helm,
  cluster: Cluster,
): Promise<readonly AddonChange[]> {
  const changes: AddonChange[] = [];
  const targets = await findTargets(name, content, content.objects, cluster);
  for (const target of targets) {
    const result = await tryTarget(name, content, target, cluster);
    changes.push(...compare(target.id, target.live, (target.live && result) ?? target.manifest));
  }
  for (const chart of content.charts) changes.push(...(await previewChart(name, chart, helm, cluster)));
  const present = new Set(targets.map(({ id }) => keyOf(id)));
  const leaving: { readonly id: ObjectId; readonly live: UserObject }[] = [];
  const released = inventory.releases
    .filter((release) => !content.charts.some((chart) => isSameRelease(chart, release)))
    .flatMap(({ objects }) => objects);
  for (const id of [...inventory.objects.filter((each) => !present.has(keyOf(each))), ...released]) {
    const live = await readLive(id, cluster);
    if (live !== undefined && (released.includes(id) || addonOf(live) === name)) leaving.push({ id, live });
  }
  const dataIn = await createDataCheck(cluster);
  const uids = new Set(leaving.filter(({ live }) => !isMarkedToKeep(live)).map(({ live }) => live.metadata.uid));
  for (const { id, live } of leaving) {
    const reason =
      (await dataIn(live, ({ metadata }) => uids.has(metadata?.uid))) ??
      (isMarkedToKeep(live) ? `it has the annotation ${keepAnnotation}` : undefined);
    changes.push({ action: reason === undefined ? "delete" : "keep", object: titleOf(id), detail: reason ?? "" });
  }
  return changes;
}

/** Compares what Helm would render with what it rendered last. */
async function previewChart(addon: string, chart: Chart, helm: Helm, cluster: Cluster): Promise<AddonChange[]> {
  const { signal } = cluster;
  const revisions = createRevisions(cluster.kube, chart, signal);
  const history = await revisions.list();
  const facts = { ...chart, addon, digest: digestOf(chart), history, wasInterrupted: true, isRepair: false, now: 0 };
  const plan = planRelease(facts);
  refuseBlocked(chart, plan);
  if (plan.kind !== "deploy") return [];
  await using work = await helm.workspace();
  const command = [...(await upgradeCommand(addon, chart, work.path)), "--dry-run=server", "--hide-notes"];
  const what = `${chart.place}: cannot render the ${releaseTitle(chart)}`;
  const printed = await work.run(command, { what, timeoutMs: renderMs, signal });
  const objectsIn = async (manifest: string): Promise<ReadonlyMap<string, ReleaseObject>> =>
    new Map((await objectsOfManifest(manifest, chart, cluster)).map((each) => [keyOf(each.id), each]));
  const after = await objectsIn(printed.split(/^MANIFEST:\n/m)[1] ?? "");
  const before = await objectsIn(plan.good === undefined ? "" : await revisions.manifest(plan.good));
  const dropped = [...before].filter(([key]) => !after.has(key)).map(([, { id }]) => id);
  const kept = await dataHolders(dropped, cluster);
  return [
    ...[...after].flatMap(([key, { id, object }]) => compare(id, before.get(key)?.object, object)),
    ...dropped.map((id): AddonChange => {
      const isKept = kept.includes(id);
      return { action: isKept ? "keep" : "delete", object: titleOf(id), detail: isKept ? "it may hold data" : "" };
    }),
  ];
}

export function compare(id: ObjectId, before: UserObject | undefined, after: UserObject): readonly AddonChange[] {
  const textOf = (object: UserObject | undefined, mask: (field: string, key: string) => string): string =>
    object === undefined ? "" : stringify(shown(object, mask), { lineWidth: 0, aliasDuplicateObjects: false });
  const secretOf = (object: UserObject | undefined, field: string, key: string): unknown => {
    const values = object?.[field];
    return isRecord(values) ? values[key] : undefined;
  };
  const [old, next] = [
    textOf(before, () => "(hidden)"),
    textOf(after, (field, key) =>
      [undefined, secretOf(after, field, key)].includes(secretOf(before, field, key))
        ? "(hidden)"
        : "(hidden, changed)",
    ),
  ];
  if (old === next) return [];
  const patch = structuredPatch("", "", old, next, "", "", { timeout: diffMs });
  const hunks = patch?.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`,
    ...lines,
  ]);
  const detail = before === undefined ? next.trimEnd().replaceAll(/^/gm, "+") : hunks?.join("\n");
  return [{ action: before ? "change" : "create", object: titleOf(id), detail: detail ?? "(too many differences)" }];
}

function shown(given: UserObject, mask: (field: string, key: string) => string): UserObject {
  const object = withoutServerFields(given);
  if (object.kind !== "Secret") return object;
  // kubectl keeps a copy of the values in an annotation.
  const { "kubectl.kubernetes.io/last-applied-configuration": _copy, ...annotations } =
    object.metadata.annotations ?? {};
  const masked = ["data", "stringData"].flatMap((field) => {
    const values = object[field];
    if (values === undefined) return [];
    return [
      [field, Object.fromEntries(Object.keys(isRecord(values) ? values : {}).map((key) => [key, mask(field, key)]))],
    ];
  });
  const metadata = { ...object.metadata, ...(object.metadata.annotations && { annotations }) };
  return { ...object, metadata, ...Object.fromEntries(masked) };
}
