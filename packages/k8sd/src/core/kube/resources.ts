import type { ILabelSelector, IObjectMeta } from "@kubernetes-models/apimachinery/apis/meta/v1";
import type { IGatewayClass } from "@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1/GatewayClass";
import type {
  IMutatingAdmissionPolicy,
  IMutatingAdmissionPolicyBinding,
  IValidatingAdmissionPolicy,
  IValidatingAdmissionPolicyBinding,
} from "kubernetes-models/admissionregistration.k8s.io/v1";
import type { ICustomResourceDefinition } from "kubernetes-models/apiextensions.k8s.io/v1";
import type { IAPIService } from "kubernetes-models/apiregistration.k8s.io/v1";
import type { IDaemonSet, IDeployment } from "kubernetes-models/apps/v1";
import type { ICertificateSigningRequest } from "kubernetes-models/certificates.k8s.io/v1";
import type { ILease } from "kubernetes-models/coordination.k8s.io/v1";
import type { IEndpointSlice } from "kubernetes-models/discovery.k8s.io/v1";
import type {
  IIngress,
  IIngressClass,
  INetworkPolicy,
  INetworkPolicyPeer,
  INetworkPolicyPort,
} from "kubernetes-models/networking.k8s.io/v1";
import type { IPodDisruptionBudget } from "kubernetes-models/policy/v1";
import type {
  IClusterRole,
  IClusterRoleBinding,
  IPolicyRule,
  IRole,
  IRoleBinding,
  IRoleRef,
  ISubject,
} from "kubernetes-models/rbac.authorization.k8s.io/v1";
import type { IStorageClass } from "kubernetes-models/storage.k8s.io/v1";
import type {
  IConfigMap,
  IContainer,
  IContainerPort,
  IEnvVar,
  IEvent,
  INamespace,
  INode,
  IPod,
  IPodSpec,
  ISecret,
  ISecurityContext,
  IService,
  IServiceAccount,
  IToleration,
  IVolume,
  IVolumeMount,
} from "kubernetes-models/v1";
import type { CustomResource } from "./custom-resources.ts";

/** A type of the API, read-only at every depth. */
export type Frozen<T> = T extends object ? { readonly [Key in keyof T]: Frozen<T[Key]> } : T;

export type ObjectMeta = Frozen<IObjectMeta>;

export interface KubeObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: ObjectMeta;
}

/** An object as k8sd reads it. The items of a list have no `apiVersion` and `kind`. */
export type Observed<T> = KubeObject & Frozen<Partial<Omit<T, keyof KubeObject>>>;

type Applied<T> = T extends unknown
  ? Frozen<Omit<T, "metadata" | "status">> & { readonly metadata: ObjectMeta & { readonly name: string } }
  : never;

/**
 * A complete object as it is sent to the API, of one of the kinds that k8sd applies. The compiler finds a misspelt field only in
 * a literal with a declared type, so a part that is written elsewhere needs one too, such as `Container`.
 */
export type Manifest = Applied<
  | IAPIService
  | IClusterRole
  | IClusterRoleBinding
  | IConfigMap
  | ICustomResourceDefinition
  | IDaemonSet
  | IDeployment
  | IGatewayClass
  | IIngress
  | IIngressClass
  | IMutatingAdmissionPolicy
  | IMutatingAdmissionPolicyBinding
  | INamespace
  | IPod
  | IPodDisruptionBudget
  | IRole
  | IRoleBinding
  | ISecret
  | IService
  | IServiceAccount
  | IStorageClass
  | IValidatingAdmissionPolicy
  | IValidatingAdmissionPolicyBinding
  | CustomResource
>;

export type Container = Frozen<IContainer>;
export type ContainerPort = Frozen<IContainerPort>;
export type EnvVar = Frozen<IEnvVar>;
export type LabelSelector = Frozen<ILabelSelector>;
export type NetworkPolicyPeer = Frozen<INetworkPolicyPeer>;
export type NetworkPolicyPort = Frozen<INetworkPolicyPort>;
export type PodSpec = Frozen<IPodSpec>;
export type PolicyRule = Frozen<IPolicyRule>;
export type RoleRef = Frozen<IRoleRef>;
export type SecurityContext = Frozen<ISecurityContext>;
export type Subject = Frozen<ISubject>;
export type Toleration = Frozen<IToleration>;
export type Volume = Frozen<IVolume>;
export type VolumeMount = Frozen<IVolumeMount>;

/** The fields that the conditions of all kinds share. */
export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
}

export type ApiService = Observed<IAPIService>;
export type CertificateSigningRequest = Observed<ICertificateSigningRequest>;
export type ConfigMap = Observed<IConfigMap>;
export type CustomResourceDefinition = Observed<ICustomResourceDefinition>;
export type EndpointSlice = Observed<IEndpointSlice>;
export type Event = Observed<IEvent>;
export type Ingress = Observed<IIngress>;
export type IngressClass = Observed<IIngressClass>;
export type Lease = Observed<ILease>;
export type NetworkPolicy = Observed<INetworkPolicy>;
export type Node = Observed<INode>;
export type Pod = Observed<IPod>;
export type Secret = Observed<ISecret>;
export type Service = Observed<IService>;

/** The API path of a type of objects. */
export interface Resource<T extends KubeObject> {
  /** `/api/v1` or `/apis/<group>/<version>` */
  readonly api: `/api/${string}` | `/apis/${string}`;
  readonly plural: string;
  readonly namespaced: boolean;
  /** Never set; only ties T to the resource. */
  readonly object?: T;
}

export const nodes: Resource<Node> = { api: "/api/v1", plural: "nodes", namespaced: false };
export const configMaps: Resource<ConfigMap> = { api: "/api/v1", plural: "configmaps", namespaced: true };
export const secrets: Resource<Secret> = { api: "/api/v1", plural: "secrets", namespaced: true };
export const pods: Resource<Pod> = { api: "/api/v1", plural: "pods", namespaced: true };
export const services: Resource<Service> = { api: "/api/v1", plural: "services", namespaced: true };
export const ingresses: Resource<Ingress> = {
  api: "/apis/networking.k8s.io/v1",
  plural: "ingresses",
  namespaced: true,
};
export const ingressClasses: Resource<IngressClass> = {
  api: "/apis/networking.k8s.io/v1",
  plural: "ingressclasses",
  namespaced: false,
};
export const namespaces: Resource<KubeObject> = { api: "/api/v1", plural: "namespaces", namespaced: false };
export const networkPolicies: Resource<NetworkPolicy> = {
  api: "/apis/networking.k8s.io/v1",
  plural: "networkpolicies",
  namespaced: true,
};
export const leases: Resource<Lease> = { api: "/apis/coordination.k8s.io/v1", plural: "leases", namespaced: true };
export const events: Resource<Event> = { api: "/api/v1", plural: "events", namespaced: true };
export const storageClasses: Resource<KubeObject> = {
  api: "/apis/storage.k8s.io/v1",
  plural: "storageclasses",
  namespaced: false,
};
/** Marks the StorageClass of claims that name none. */
export const defaultClassAnnotation = "storageclass.kubernetes.io/is-default-class";
export const apiServices: Resource<ApiService> = {
  api: "/apis/apiregistration.k8s.io/v1",
  plural: "apiservices",
  namespaced: false,
};

export const endpointSlices: Resource<EndpointSlice> = {
  api: "/apis/discovery.k8s.io/v1",
  plural: "endpointslices",
  namespaced: true,
};

export const certificateSigningRequests: Resource<CertificateSigningRequest> = {
  api: "/apis/certificates.k8s.io/v1",
  plural: "certificatesigningrequests",
  namespaced: false,
};

/** An object, or without a name the collection. Without a namespace the collection covers all namespaces. */
export interface ObjectRef {
  readonly namespace?: string;
  readonly name?: string;
  readonly subresource?: string;
}

export function resourcePath(resource: Resource<KubeObject>, ref: ObjectRef): string {
  const parts: string[] = [];
  if (resource.namespaced && ref.namespace !== undefined) parts.push("namespaces", ref.namespace);
  parts.push(resource.plural);
  if (ref.name !== undefined) parts.push(ref.name);
  if (ref.subresource !== undefined) parts.push(ref.subresource);
  return `${resource.api}/${parts.map(encodeURIComponent).join("/")}`;
}
