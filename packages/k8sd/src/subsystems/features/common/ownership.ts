import { fieldManager } from "../../../core/kube/kube-client.ts";
import type { KubeObject } from "../../../core/kube/resources.ts";

/** Several products can need the same object of these kinds, so an existing one serves as well. */
export const sharedKinds: ReadonlySet<string> = new Set(["Namespace", "CustomResourceDefinition"]);

const helmRelease = "meta.helm.sh/release-name";
/** Written by a client-side apply, which owns no other field when the object has its content already. */
const lastApplied = "kubectl.kubernetes.io/last-applied-configuration";

/** True for an object that k8sd has applied, whatever its labels say by now, unless another tool has taken it over. */
export function isOurs(object: KubeObject): boolean {
  const isApplied = object.metadata?.managedFields?.some(({ manager }) => manager === fieldManager) === true;
  return isApplied && otherOwner(object) === undefined;
}

/**
 * Names the tool that has taken over an object. Helm can adopt any object; a CRD or Namespace also belongs to each tool that
 * applies it or changes its specification. Labels and annotations of others take nothing over.
 * @param kind for the items of a list, which have none
 */
export function otherOwner(object: KubeObject, kind = object.kind ?? ""): string | undefined {
  const { annotations = {}, managedFields = [] } = object.metadata ?? {};
  if (annotations[helmRelease] !== undefined) return `Helm release ${annotations[helmRelease]}`;
  if (!sharedKinds.has(kind)) return undefined;
  return managedFields.find(({ manager, operation, subresource, fieldsV1 }) => {
    if (manager === fieldManager || subresource) return false;
    const fields = (fieldsV1 ?? {}) as Fields;
    // Certificate managers inject their CA into the conversion webhook.
    const hasSpec = Object.keys(fields["f:spec"] ?? {}).some((field) => field !== "f:conversion" && field !== ".");
    const hasApplied = fields["f:metadata"]?.["f:annotations"]?.[`f:${lastApplied}`] !== undefined;
    return hasSpec || hasApplied || (kind === "Namespace" && operation === "Apply");
  })?.manager;
}

interface Fields {
  readonly [field: string]: Fields | undefined;
}
