import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Pod, pods } from "../../../core/kube/resources.ts";
import { listAll } from "../../features/common/list-all.ts";

/** As `NAMESPACE/NAME`. */
export const claimsOf = ({ metadata, spec }: Pod): readonly string[] =>
  (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) =>
    claim ? [`${metadata?.namespace}/${claim.claimName}`] : [],
  );

export const isOver = ({ status }: Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";

export async function podsUsing(claim: string | undefined, kube: KubeClient, signal: AbortSignal): Promise<Pod[]> {
  if (claim === undefined) return [];
  const all = await listAll(pods, kube, signal, { namespace: claim.replace(/\/.*/, "") });
  return all.filter((pod) => claimsOf(pod).includes(claim));
}
