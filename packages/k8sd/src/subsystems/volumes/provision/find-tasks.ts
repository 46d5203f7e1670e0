import type { Claim } from "../../../core/kube/resources.ts";
import { provisioners } from "../../features/local-storage/names.ts";
import type { Cluster } from "../cluster.ts";
import { type LocalVolume, selectedNode } from "../local-volume.ts";
import { deleteFormerCopies } from "../move/former-copies.ts";
import { maintainVolume } from "./maintain-volume.ts";
import { provisionClaim } from "./provision-claim.ts";
import { reclaimOf, reclaimVolume } from "./reclaim-volume.ts";

/** The work that one claim or volume needs. */
export interface Task {
  readonly key: string;
  /** The task runs at once when this changes. */
  readonly inputs: string;
  /** Gets an Event when the task fails. */
  readonly failure?: { readonly reason: string; readonly kind: string; readonly metadata: Claim["metadata"] };
  run(cluster: Cluster, signal: AbortSignal): Promise<unknown>;
}

const isPending = ({ metadata, spec }: Claim): boolean =>
  metadata?.annotations?.["volume.kubernetes.io/storage-provisioner"] === provisioners.sized &&
  metadata.deletionTimestamp === undefined &&
  !spec?.volumeName;

export function findTasks(claims: readonly Claim[], volumes: readonly LocalVolume[]): readonly Task[] {
  const byUid = new Map(claims.map((claim) => [claim.metadata?.uid, claim]));
  return [
    ...claims.filter(isPending).map(
      (claim): Task => ({
        key: `claim ${claim.metadata?.uid}`,
        inputs: claim.metadata?.annotations?.[selectedNode] ?? "",
        failure: { reason: "ProvisioningFailed", kind: "PersistentVolumeClaim", metadata: claim.metadata },
        run: (cluster, signal) => provisionClaim(claim, cluster, signal),
      }),
    ),
    ...volumes.flatMap((volume) => taskOf(volume, byUid.get(volume.object.spec?.claimRef?.uid)) ?? []),
  ];
}

function taskOf(volume: LocalVolume, claim: Claim | undefined): Task | undefined {
  const { name, object } = volume;
  const key = `volume ${name}`;
  if (volume.move !== undefined) return undefined;
  if (reclaimOf(volume) !== undefined) {
    const failure = { reason: "VolumeFailedDelete", kind: "PersistentVolume", metadata: object.metadata };
    return { key, inputs: "reclaim", failure, run: (cluster, signal) => reclaimVolume(name, cluster, signal) };
  }
  const request = claim?.spec?.resources?.requests?.storage;
  const isResized = claim?.status?.phase === "Bound" && request !== claim.status.capacity?.storage;
  if (!volume.isOwn && !isResized) return undefined;
  return {
    key,
    inputs: JSON.stringify([volume.path, request, claim?.status?.phase]),
    run: async (cluster, signal) => {
      await maintainVolume(volume, claim, cluster, signal);
      if (volume.formerCopies.length > 0) await deleteFormerCopies(volume, { needsPod: true }, cluster, signal);
    },
  };
}
