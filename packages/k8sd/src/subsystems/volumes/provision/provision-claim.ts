import { join } from "node:path";
import { isKind } from "@k8sd/lib/app-error.ts";
import { type Claim, claims, nodes, persistentVolumes, storageClasses } from "../../../core/kube/resources.ts";
import type { Cluster } from "../cluster.ts";
import { orMissing, selectedNode } from "../local-volume.ts";
import { planVolume, volumeNameFor, volumeObject } from "./plan-volume.ts";

/** Creates the volume of a pending claim on the node that the scheduler has selected. */
export async function provisionClaim(claim: Claim, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const { kube } = cluster;
  const { name = "", namespace = "", annotations = {} } = claim.metadata ?? {};
  const volume = volumeNameFor(claim);
  if (await kube.get(persistentVolumes, { name: volume }, { signal }).catch(orMissing)) return;
  const className = annotations["volume.beta.kubernetes.io/storage-class"] ?? claim.spec?.storageClassName ?? "";
  const storageClass = await kube.get(storageClasses, { name: className }, { signal });
  const request = { ...planVolume(claim, storageClass), home: join(cluster.directory(), volume) };
  const nodeName = annotations[selectedNode];
  if (nodeName === undefined) return;
  try {
    const node = await kube.get(nodes, { name: nodeName }, { signal });
    const created = await cluster.ask(nodeName, "createVolume", request, signal);
    await kube.create(persistentVolumes, volumeObject(claim, storageClass, node, created), { signal });
  } catch (error) {
    // The node is gone or has no room, so the scheduler has to choose again.
    if (isKind(error, "conflict") || isKind(error, "not-found")) {
      await kube.patch(
        claims,
        { name, namespace },
        { metadata: { annotations: { [selectedNode]: null } } },
        { signal },
      );
    }
    throw error;
  }
}
