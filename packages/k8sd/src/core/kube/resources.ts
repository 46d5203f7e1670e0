/** The types of this file declare only the fields that k8sd reads or writes. */
export interface ObjectMeta {
  readonly name?: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** Set while the object is being deleted. Its finalizers, and for a Pod kubelet, still have to finish. */
  readonly deletionTimestamp?: string;
  readonly deletionGracePeriodSeconds?: number;
  readonly creationTimestamp?: string;
  /** The clients that set the object's fields. */
  readonly managedFields?: readonly { readonly manager?: string; readonly time?: string }[];
  readonly ownerReferences?: readonly { readonly kind: string; readonly name: string; readonly controller?: boolean }[];
}

export interface KubeObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: ObjectMeta;
}

/** A complete object as it is sent to the API. */
export interface Manifest extends KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta & { readonly name: string };
  readonly [field: string]: unknown;
}

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
}

export interface Node extends KubeObject {
  readonly spec?: {
    readonly podCIDR?: string;
    readonly podCIDRs?: readonly string[];
    readonly unschedulable?: boolean;
    readonly taints?: readonly { readonly key: string; readonly effect: string; readonly timeAdded?: string }[];
  };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly addresses?: readonly { readonly type: string; readonly address: string }[];
    readonly nodeInfo?: { readonly kubeletVersion?: string; readonly bootID?: string };
  };
}

export interface ConfigMap extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
}

export interface Secret extends KubeObject {
  /** In base64. */
  readonly data?: Readonly<Record<string, string>>;
}

export interface ContainerStatus {
  readonly name: string;
  readonly ready: boolean;
  readonly state?: { readonly waiting?: { readonly reason?: string; readonly message?: string } };
  readonly lastState?: { readonly terminated?: { readonly exitCode: number; readonly message?: string } };
}

export interface ContainerPort {
  readonly name?: string;
  readonly containerPort: number;
  /** "TCP" unless it is "UDP" or "SCTP". */
  readonly protocol?: string;
}

export interface Pod extends KubeObject {
  readonly spec?: {
    readonly nodeName?: string;
    readonly hostNetwork?: boolean;
    readonly priority?: number;
    readonly containers?: readonly { readonly ports?: readonly ContainerPort[] }[];
    readonly initContainers?: readonly { readonly ports?: readonly ContainerPort[] }[];
  };
  readonly status?: {
    readonly phase?: string;
    readonly podIP?: string;
    /** One for each IP family. */
    readonly podIPs?: readonly { readonly ip?: string }[];
    readonly conditions?: readonly Condition[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

export interface Event extends KubeObject {
  readonly type?: "Normal" | "Warning";
  readonly involvedObject?: {
    readonly apiVersion?: string;
    readonly kind?: string;
    readonly namespace?: string;
    readonly name?: string;
    readonly uid?: string;
  };
  readonly source?: { readonly component: string };
  readonly firstTimestamp?: string;
  readonly lastTimestamp?: string;
  readonly reason?: string;
  readonly message?: string;
}

/** A group of the API that another server answers, for example the metrics server. */
export interface ApiService extends KubeObject {
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export interface CustomResourceDefinition extends KubeObject {
  readonly spec?: {
    readonly group: string;
    readonly names: { readonly plural: string };
    readonly scope: string;
    readonly versions: readonly { readonly name: string; readonly served?: boolean; readonly storage: boolean }[];
  };
}

export interface Lease extends KubeObject {
  readonly spec?: { readonly holderIdentity?: string; readonly renewTime?: string };
}

export interface EndpointSlice extends KubeObject {
  readonly endpoints?: readonly { readonly conditions?: { readonly ready?: boolean } }[] | null;
}

export interface CertificateSigningRequest extends KubeObject {
  readonly spec?: {
    /** PKCS#10 in PEM, in base64. */
    readonly request?: string;
    readonly signerName?: string;
    /** The client that created the object, as kube-apiserver authenticated it. */
    readonly username?: string;
    readonly groups?: readonly string[];
    readonly usages?: readonly string[];
    readonly expirationSeconds?: number;
  };
  readonly status?: { readonly conditions?: readonly Condition[]; readonly certificate?: string };
}

export interface LabelSelector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

export interface NetworkPolicyPeer {
  readonly podSelector?: LabelSelector;
  readonly namespaceSelector?: LabelSelector;
  readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] };
}

export interface NetworkPolicyPort {
  readonly protocol?: string;
  /** A number, or the name of a container's port. */
  readonly port?: number | string;
  readonly endPort?: number;
}

export interface NetworkPolicy extends KubeObject {
  readonly spec?: {
    readonly podSelector?: LabelSelector;
    readonly policyTypes?: readonly string[];
    readonly ingress?: readonly {
      readonly from?: readonly NetworkPolicyPeer[];
      readonly ports?: readonly NetworkPolicyPort[];
    }[];
    readonly egress?: readonly {
      readonly to?: readonly NetworkPolicyPeer[];
      readonly ports?: readonly NetworkPolicyPort[];
    }[];
  };
}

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
