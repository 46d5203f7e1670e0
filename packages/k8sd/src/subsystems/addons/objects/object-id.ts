import type { KubeObject, Resource } from "../../../core/kube/resources.ts";
import type { UserObject } from "../content.ts";

export interface ObjectType {
  readonly apiVersion: string;
  readonly kind: string;
}

export interface ObjectId extends ObjectType {
  readonly namespace?: string;
  readonly name: string;
}

export const groupOf = ({ apiVersion }: ObjectType): string =>
  apiVersion.slice(0, Math.max(apiVersion.indexOf("/"), 0));

/** `Deployment.apps`, and `Secret` for the core group. */
export const kindOf = (type: ObjectType): string => [type.kind, groupOf(type)].filter(Boolean).join(".");

/** The same in all versions of the object's API. */
export const keyOf = (id: ObjectId): string => `${kindOf(id)}/${id.namespace ?? ""}/${id.name}`;

export const titleOf = ({ kind, namespace, name }: ObjectId): string =>
  `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;

export const uniqueIds = (ids: readonly ObjectId[]): readonly ObjectId[] => [
  ...new Map(ids.map((id) => [keyOf(id), id])).values(),
];

/** @param scope decides the namespace; without it or its resource, the object's own counts */
export function idOf(
  { apiVersion, kind, metadata }: UserObject,
  scope?: { readonly resource: Resource<KubeObject> | undefined; readonly namespace: string },
): ObjectId {
  const own = metadata.namespace || undefined;
  const namespace =
    scope?.resource === undefined ? own : scope.resource.namespaced ? (own ?? scope.namespace) : undefined;
  return { apiVersion, kind, name: metadata.name, ...(namespace !== undefined && { namespace }) };
}

export const crdKind = "CustomResourceDefinition.apiextensions.k8s.io";

/** Other objects need these, and several products can need the same one. */
export const isFoundation = (type: ObjectType): boolean => kindOf(type) === "Namespace" || kindOf(type) === crdKind;

const builtInGroups =
  /^([a-z]*|(admissionregistration|apiextensions|apiregistration|certificates|coordination|discovery|events|flowcontrol\.apiserver|networking|node|rbac\.authorization|resource|scheduling|storage)\.k8s\.io)$/;

export const isCustom = (type: ObjectType): boolean => !builtInGroups.test(groupOf(type));
