import type { PurgePlan } from "@k8sd/api-types";
import { isKind } from "@k8sd/lib/app-error.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { CustomResourceDefinition, KubeObject, Resource } from "../../../core/kube/resources.ts";
import { featureLabel } from "../common/compare-object.ts";
import { otherOwner } from "../common/ownership.ts";
import { resourcesOf } from "../delete-object.ts";

export interface UserObject extends Omit<PurgePlan["objects"][number], "namespace"> {
  readonly namespace?: string;
  readonly resource: Resource<KubeObject>;
}

/** MetalLB writes these itself. */
const reports = new Set(["ServiceL2Status", "ServiceBGPStatus", "ConfigurationState"]);
const definitions: Resource<CustomResourceDefinition> = resourceOf({
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
});

/** Finds the objects that keep the CRDs of disabled features in the cluster. CRDs of other tools are left out. */
export async function findUserObjects(
  kube: Pick<KubeClient, "list">,
  features: readonly string[],
  signal: AbortSignal,
): Promise<readonly UserObject[]> {
  const labelSelector = `${featureLabel} in (${features.join(",")})`;
  const found: UserObject[] = [];
  // One CRD of the Gateway API has up to a megabyte.
  for (const definition of (await kube.list(definitions, { labelSelector, pageSize: 4, signal })).items) {
    const kind = definition.spec?.names.kind ?? "";
    const [resource] = resourcesOf(definition);
    if (resource === undefined || reports.has(kind)) continue;
    if (otherOwner(definition, "CustomResourceDefinition") !== undefined) continue;
    const { items } = await kube.list(resource, { pageSize: 500, signal }).catch((error: unknown) => {
      // The controller deletes CRDs without objects meanwhile.
      if (isKind(error, "not-found")) return { items: [] };
      throw error;
    });
    for (const { metadata } of items) {
      const { uid = "", name = "", namespace, labels } = metadata ?? {};
      if (labels?.[featureLabel] !== undefined) continue;
      found.push({ uid, kind, ...(namespace === undefined ? {} : { namespace }), name, resource });
    }
  }
  return found;
}
