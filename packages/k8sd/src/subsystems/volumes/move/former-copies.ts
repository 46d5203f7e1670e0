import { type Pod, persistentVolumes } from "../../../core/kube/resources.ts";
import { volumeAnnotations } from "../../features/local-storage/names.ts";
import type { Cluster } from "../cluster.ts";
import { type LocalVolume, readLocalVolume } from "../local-volume.ts";
import { podsUsing } from "./pods.ts";

const isReady = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") ?? false;

/** Deletes the sources of a volume's moves. @returns false while no Pod is ready on the copy */
export async function deleteFormerCopies(
  { name }: Pick<LocalVolume, "name">,
  { needsPod }: { readonly needsPod: boolean },
  { kube, ask, isMember }: Cluster,
  signal: AbortSignal,
): Promise<boolean> {
  const volume = await readLocalVolume(kube, name, signal);
  if (volume === undefined || volume.formerCopies.length === 0) return true;
  const runs = (pod: Pod): boolean => pod.spec?.nodeName === volume.node && isReady(pod);
  if (needsPod && !(await podsUsing(volume.claim, kube, signal)).some(runs)) return false;
  for (const { node, path } of volume.formerCopies)
    if (isMember(node)) await ask(node, "deleteVolume", { path }, signal);
  const metadata = { uid: volume.object.metadata?.uid, annotations: { [volumeAnnotations.formerCopies]: null } };
  await kube.patch(persistentVolumes, { name }, { metadata }, { signal });
  return true;
}
