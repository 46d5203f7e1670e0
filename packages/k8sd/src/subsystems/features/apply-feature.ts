import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isKind } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { endpointSlices, type Manifest } from "../../core/kube/resources.ts";
import { idOf, isOutdated, isSame, readObject, titleOf } from "./common/compare-object.ts";
import type { FeatureRecords, ObjectId } from "./common/records.ts";
import { deleteObject } from "./delete-object.ts";
import { refuseConflicts } from "./refuse-conflicts.ts";

export interface ApplyDeps {
  readonly kube: KubeClient;
  readonly records: FeatureRecords;
  /** CRDs that were compared already. They are large, so the caller clears this set only when one has changed. */
  readonly compared: Set<string>;
}

/**
 * Brings the cluster to exactly these objects of a feature: none when it is disabled. Safe to repeat after an interruption at any
 * point, and writes nothing when nothing differs.
 * @returns false when objects that are not wanted still exist
 */
export async function applyFeature(
  feature: string,
  wanted: readonly Manifest[],
  { kube, records, compared }: ApplyDeps,
  signal: AbortSignal,
): Promise<boolean> {
  const ids = wanted.map(idOf);
  let seen = await records.read(feature, signal);
  const surplus = (seen?.value.objects ?? []).filter((known) => !ids.some((id) => isSame(id, known)));

  async function record(objects: readonly ObjectId[]): Promise<void> {
    if (isDeepStrictEqual(seen?.value.objects ?? [], objects)) return;
    seen = await records.write({ ...seen?.value, feature, objects }, seen, signal);
  }

  const current = wanted.filter((manifest) => !compared.has(titleOf(idOf(manifest))));
  const found = await Promise.all(current.map((manifest) => readObject(idOf(manifest), kube, signal)));
  // All are checked before the first is changed.
  refuseConflicts(current.flatMap((manifest, at) => (found[at] ? [{ id: idOf(manifest), actual: found[at] }] : [])));
  // Recorded before they exist, so that they are found after an interruption.
  await record([...surplus, ...ids]);
  for (const [at, manifest] of current.entries()) {
    const id = idOf(manifest);
    if (!(await hasServer(manifest, kube, signal))) await deleteObject(id, kube, signal);
    else if (isOutdated(manifest, found[at])) await applyObject(manifest, kube, signal);
    if (id.kind === "CustomResourceDefinition") compared.add(titleOf(id));
  }
  const remaining: ObjectId[] = [];
  for (const id of surplus.toReversed()) {
    if (!(await deleteObject(id, kube, signal))) remaining.unshift(id);
  }
  await record([...remaining, ...ids]);
  return remaining.length === 0;
}

/**
 * False for an APIService without a server. While such an object exists, the API server cannot delete any Namespace, and kubectl
 * waits for it.
 */
async function hasServer(manifest: Manifest, kube: KubeClient, signal: AbortSignal): Promise<boolean> {
  const service = manifest.kind === "APIService" ? manifest.spec?.service : undefined;
  if (service?.namespace === undefined) return true;
  const { items } = await kube.list(endpointSlices, {
    namespace: service.namespace,
    labelSelector: `kubernetes.io/service-name=${service.name}`,
    signal,
  });
  return items.some(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false));
}

/** Creates an object anew when the API server does not allow the change, as for the parameters of a StorageClass. */
async function applyObject(manifest: Manifest, kube: KubeClient, signal: AbortSignal): Promise<void> {
  try {
    await kube.apply(manifest, { signal });
  } catch (error) {
    if (!isKind(error, "invalid") || !/immutable|forbidden|(may|can) ?not change/i.test(error.message)) throw error;
    if (await deleteObject(idOf(manifest), kube, signal)) await kube.apply(manifest, { signal });
  }
}

/** Reads type definitions from lists in JSON. As YAML they would take a second of the daemon's only thread. */
export async function readTypes(directory: string, files: readonly string[]): Promise<readonly Manifest[]> {
  const texts = await Promise.all(files.map((file) => readFile(join(directory, file), "utf8")));
  return texts.flatMap((text) => (JSON.parse(text) as { readonly items: readonly Manifest[] }).items);
}
