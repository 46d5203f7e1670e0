import { isKind } from "@k8sd/lib/app-error.ts";
import type { KubeClient, ListOptions } from "../../../core/kube/kube-client.ts";
import type { KubeObject, Resource } from "../../../core/kube/resources.ts";

export type Lister = Pick<KubeClient, "list">;

/** Lists the objects of a type in all namespaces. A type whose CRD is missing has none. */
export async function listAll<T extends KubeObject>(
  resource: Resource<T>,
  kube: Lister,
  signal: AbortSignal,
  options: Omit<ListOptions, "signal"> = {},
): Promise<readonly T[]> {
  try {
    return (await kube.list(resource, { pageSize: 500, ...options, signal })).items;
  } catch (error) {
    if (isKind(error, "not-found")) return [];
    throw error;
  }
}

/** `NAMESPACE/NAME` */
export function keyOf({ metadata }: KubeObject): string {
  return `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}`;
}
