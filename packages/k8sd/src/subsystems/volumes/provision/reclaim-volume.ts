import { persistentVolumes } from "../../../core/kube/resources.ts";
import type { Cluster } from "../cluster.ts";
import { dataFinalizer, type LocalVolume, orMissing, readLocalVolume } from "../local-volume.ts";

/** @returns what to delete of a volume; undefined while it has to stay */
export function reclaimOf({ object, isOwn, move }: LocalVolume): "data" | "object" | undefined {
  const { metadata, spec, status } = object;
  if (!isOwn || move !== undefined) return undefined;
  if (status?.phase === "Released" && spec?.persistentVolumeReclaimPolicy === "Delete") return "data";
  return metadata?.deletionTimestamp !== undefined && status?.phase !== "Bound" ? "object" : undefined;
}

/** Deletes a volume as its reclaim policy says. Data on a removed node stays on that machine. */
export async function reclaimVolume(name: string, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const { kube, ask } = cluster;
  // Reads it again, because the watch may be behind a change of the policy.
  const volume = await readLocalVolume(kube, name, signal);
  const reclaim = volume && reclaimOf(volume);
  if (volume === undefined || reclaim === undefined) return;
  for (const { node, path } of reclaim === "data" ? [...volume.formerCopies, volume] : []) {
    if (cluster.isMember(node)) await ask(node, "deleteVolume", { path }, signal);
  }
  const { uid = "", resourceVersion, finalizers = [] } = volume.object.metadata ?? {};
  const metadata = { resourceVersion, finalizers: finalizers.filter((each) => each !== dataFinalizer) };
  await kube.patch(persistentVolumes, { name }, { metadata }, { signal }).catch(orMissing);
  await kube.delete(persistentVolumes, { name }, { signal, uid });
}
