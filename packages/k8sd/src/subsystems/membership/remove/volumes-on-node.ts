import type { INodeSelectorTerm, IPersistentVolume } from "kubernetes-models/v1";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Frozen, Observed, Resource } from "../../../core/kube/resources.ts";

const persistentVolumes: Resource<Observed<IPersistentVolume>> = {
  api: "/api/v1",
  plural: "persistentvolumes",
  namespaced: false,
};

/**
 * Finds the volumes that only this node can use, because their data is on its disk.
 * @returns their claims as `namespace/name`, or the name of a volume without one
 */
export async function volumesOnNode(
  kube: Pick<KubeClient, "list">,
  nodeName: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { items } = await kube.list(persistentVolumes, { signal });
  return items
    .filter(({ spec }) => {
      const terms = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
      return terms.length > 0 && terms.every((term) => isNode(term, nodeName));
    })
    .map(({ metadata, spec }) =>
      spec?.claimRef === undefined ? (metadata?.name ?? "") : `${spec.claimRef.namespace}/${spec.claimRef.name}`,
    )
    .toSorted();
}

function isNode({ matchExpressions = [], matchFields = [] }: Frozen<INodeSelectorTerm>, nodeName: string): boolean {
  return [...matchExpressions, ...matchFields].some(
    ({ key, operator, values = [] }) =>
      (key === "kubernetes.io/hostname" || key === "metadata.name") &&
      operator === "In" &&
      values.length === 1 &&
      values[0] === nodeName,
  );
}
