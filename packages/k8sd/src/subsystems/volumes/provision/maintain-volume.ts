import type { VolumeUsage } from "@k8sd/api-types";
import { errorReport, isKind } from "@k8sd/lib/app-error.ts";
import { type Claim, claims, persistentVolumes } from "../../../core/kube/resources.ts";
import { volumeAnnotations } from "../../features/local-storage/names.ts";
import type { Cluster } from "../cluster.ts";
import type { LocalVolume } from "../local-volume.ts";
import { bytesOf } from "../quantity.ts";
import { requestedBytes } from "./plan-volume.ts";

/** Few steps, because each new text is an Event. */
const warningPercents = [95, 85];

function shortageOf(usage: VolumeUsage): string | undefined {
  const reached = (percent = 0) => warningPercents.find((step) => percent >= step);
  const [space, inodes] = [reached(usage["used-percent"]), reached(usage["inodes-percent"])];
  const remedy = "Delete files, or raise spec.resources.requests.storage of the claim.";
  if (space !== undefined) return `the volume is at least ${space} % full. ${remedy}`;
  return inodes === undefined ? undefined : `the volume uses at least ${inodes} % of its inodes. ${remedy}`;
}

/** Keeps a volume mounted, grows it to its claim's request, and records its problem for the status. */
export async function maintainVolume(
  volume: LocalVolume,
  claim: Claim | undefined,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  // The status reports dead nodes already.
  if (!cluster.isAlive(volume.node)) return;
  const problem = await grow(volume, claim, cluster, signal).then(shortageOf, (error: unknown) => {
    signal.throwIfAborted();
    return error;
  });
  const text = problem === undefined ? undefined : errorReport(problem);
  const { uid, annotations = {} } = volume.object.metadata ?? {};
  if (text !== annotations[volumeAnnotations.problem]) {
    const metadata = { uid, annotations: { [volumeAnnotations.problem]: text ?? null } };
    await cluster.kube.patch(persistentVolumes, { name: volume.name }, { metadata }, { signal });
  }
  if (isKind(problem, "unavailable")) throw problem;
}

async function grow(volume: LocalVolume, claim: Claim | undefined, { kube, ask }: Cluster, signal: AbortSignal) {
  const { node, path, reserve, object } = volume;
  const bytes = Math.max(volume.bytes, claim === undefined ? 0 : requestedBytes(claim));
  const usage = await ask(node, "maintainVolume", { path, bytes, reserve }, signal);
  const storage = bytes > volume.bytes ? claim?.spec?.resources?.requests?.storage : object.spec?.capacity?.storage;
  if (bytes > volume.bytes) {
    const patch = { metadata: { uid: object.metadata?.uid }, spec: { capacity: { storage } } };
    await kube.patch(persistentVolumes, { name: volume.name }, patch, { signal });
  }
  if (claim?.status?.phase === "Bound" && bytesOf(claim.status.capacity?.storage) < bytes) {
    const { name = "", namespace = "", uid } = claim.metadata ?? {};
    const status = { capacity: { storage }, allocatedResources: { storage } };
    await kube.patch(claims, { name, namespace, subresource: "status" }, { metadata: { uid }, status }, { signal });
  }
  return usage;
}
