import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeObject, Resource } from "./resources.ts";

/** Kinds without a namespace. All other kinds have one. */
const clusterScoped = new Set([
  "APIService",
  "ClusterRole",
  "ClusterRoleBinding",
  "ClusterIssuer",
  "CustomResourceDefinition",
  "GatewayClass",
  "IngressClass",
  "MutatingAdmissionPolicy",
  "MutatingAdmissionPolicyBinding",
  "MutatingWebhookConfiguration",
  "Namespace",
  "Node",
  "PersistentVolume",
  "PriorityClass",
  "StorageClass",
  "Upgrade",
  "ValidatingAdmissionPolicy",
  "ValidatingAdmissionPolicyBinding",
  "ValidatingWebhookConfiguration",
]);

/** Finds the API path of an object's type without asking the API server. */
export function resourceOf({
  apiVersion = "",
  kind = "",
}: Pick<KubeObject, "apiVersion" | "kind">): Resource<KubeObject> {
  if (apiVersion === "" || kind === "") {
    throw new AppError("internal", "cannot find the API path of an object without apiVersion and kind");
  }
  return {
    api: apiVersion.includes("/") ? `/apis/${apiVersion}` : `/api/${apiVersion}`,
    plural: pluralOf(kind.toLowerCase()),
    namespaced: !clusterScoped.has(kind),
  };
}

/** The rule by which Kubernetes and its extensions name their types. */
function pluralOf(word: string): string {
  if (/(s|x|ch|sh)$/.test(word)) return `${word}es`;
  return /[^aeiou]y$/.test(word) ? `${word.slice(0, -1)}ies` : `${word}s`;
}
