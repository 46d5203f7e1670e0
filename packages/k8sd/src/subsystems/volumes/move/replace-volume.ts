import { isDeepStrictEqual } from "node:util";
import { poll } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type PersistentVolume, persistentVolumes } from "../../../core/kube/resources.ts";
import { orMissing } from "../local-volume.ts";

const replaceMs = 300_000;

/**
 * Creates a PersistentVolume again under its name, because its path and affinity are immutable. Its claim stays and is bound again.
 * @param change gets the present object, or undefined after an interruption, and records its result before it returns it
 */
export async function replaceVolume(
  name: string,
  change: (present: PersistentVolume | undefined) => PersistentVolume | undefined,
  kube: KubeClient,
  signal: AbortSignal,
): Promise<void> {
  const attempt = async (): Promise<true | undefined> => {
    const present = await kube.get(persistentVolumes, { name }, { signal }).catch(orMissing);
    const wanted = change(present);
    if (wanted === undefined) return true;
    if (present !== undefined) {
      const { uid = "", deletionTimestamp } = present.metadata ?? {};
      if (deletionTimestamp === undefined && isDeepStrictEqual(present.spec, wanted.spec)) return true;
      await kube.delete(persistentVolumes, { name }, { signal, uid });
      await kube
        .patch(persistentVolumes, { name }, { metadata: { uid, finalizers: null } }, { signal })
        .catch(orMissing);
    }
    await kube.create(persistentVolumes, wanted, { signal });
    return true;
  };
  await poll(attempt, { what: `replace the PersistentVolume ${name}`, deadlineMs: replaceMs, signal, intervalMs: 500 });
}
