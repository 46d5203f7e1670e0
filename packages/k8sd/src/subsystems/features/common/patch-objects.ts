import { isKind } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { KubeObject, ObjectMeta, Resource } from "../../../core/kube/resources.ts";

/** Owns single fields of users' objects. The manager `k8sd` would make the whole object a feature's own. */
const fieldManager = "k8sd-traffic";

/** A JSON merge patch for the version of an object that was read. */
export interface Patch {
  readonly resource: Resource<KubeObject>;
  readonly object: KubeObject;
  readonly change: { readonly metadata?: object; readonly spec?: object } | { readonly status: object };
}

/** Skips objects that have changed since they were read, because their watch leads to a new plan. One failure stops no other patch. */
export async function patchObjects(
  patches: readonly Patch[],
  kube: Pick<KubeClient, "patch">,
  signal: AbortSignal,
): Promise<void> {
  const failures: unknown[] = [];
  for (const { resource, object, change } of patches) {
    const { name = "", namespace = "", resourceVersion } = object.metadata ?? {};
    const ref = { name, namespace, ...("status" in change ? { subresource: "status" } : {}) };
    const metadata = { ...("metadata" in change ? change.metadata : {}), resourceVersion };
    await kube.patch(resource, ref, { ...change, metadata }, { fieldManager, signal }).catch((error: unknown) => {
      if (!isKind(error, "conflict") && !isKind(error, "not-found")) failures.push(error);
    });
  }
  if (failures.length > 0) throw failures[0];
}

/** Tells who has written a field. Defaults of the API server have no writer. */
export function writerOf({ managedFields = [] }: ObjectMeta = {}, ...path: string[]): "k8sd" | "other" | undefined {
  const writers = managedFields.filter(({ fieldsV1 }) => {
    let fields: unknown = fieldsV1;
    for (const name of path) fields = (fields as Record<string, unknown> | undefined)?.[`f:${name}`];
    return fields !== undefined;
  });
  if (writers.length === 0) return undefined;
  return writers.every(({ manager }) => manager === fieldManager) ? "k8sd" : "other";
}
