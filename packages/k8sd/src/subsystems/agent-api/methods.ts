import type { ProtoFile } from "./proto-file.ts";

/** What a client certificate allows. An admin may also do what a viewer may. */
export type AgentRole = "admin" | "viewer";

export interface AgentMethod {
  readonly http: readonly [method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE", path: string];
  readonly role: AgentRole;
  readonly request: string;
  readonly response: string;
}

const cluster = "/api/v1alpha1/cluster";

/** Every call of the agent API, for gRPC and REST. */
export const agentMethods = {
  GetCluster: { http: ["GET", cluster], role: "viewer", request: "GetClusterRequest", response: "Cluster" },
  CreateCluster: { http: ["POST", cluster], role: "admin", request: "CreateClusterRequest", response: "Cluster" },
  UpgradeCluster: { http: ["PUT", cluster], role: "admin", request: "UpgradeClusterRequest", response: "Cluster" },
  PatchCluster: { http: ["PATCH", cluster], role: "admin", request: "PatchClusterRequest", response: "Cluster" },
  DeleteCluster: { http: ["DELETE", cluster], role: "admin", request: "DeleteClusterRequest", response: "Cluster" },
  AuditHistory: {
    http: ["GET", `${cluster}/audit`],
    role: "viewer",
    request: "AuditHistoryRequest",
    response: "AuditHistoryResponse",
  },
  /** The kubeconfig has all rights, so a viewer may not read it. */
  GetKubeconfig: {
    http: ["GET", "/api/v1alpha1/kubeconfig"],
    role: "admin",
    request: "GetKubeconfigRequest",
    response: "Kubeconfig",
  },
  ResetCerts: {
    http: ["DELETE", "/api/v1alpha1/certs"],
    role: "admin",
    request: "ResetKubeconfigRequest",
    response: "ResetKubeconfigRequest",
  },
  GetCerts: {
    http: ["GET", "/api/v1alpha1/certs"],
    role: "viewer",
    request: "ClusterCertificateRequest",
    response: "ClusterCertificatesResponse",
  },
  GetReconcilerRequest: {
    http: ["GET", "/api/v1alpha1/reconciler"],
    role: "viewer",
    request: "GetClusterStatusReconcilerRequest",
    response: "GetClusterStatusReconcilerResponse",
  },
  /** An addition: the steps of the newest operation with their output. */
  GetTasks: { http: ["GET", `${cluster}/tasks`], role: "viewer", request: "GetTasksRequest", response: "Tasks" },
} as const satisfies Record<string, AgentMethod>;
export type AgentMethodName = keyof typeof agentMethods;

/** The wire format. New fields go to the end of their message. */
export const agentProto: ProtoFile = {
  name: "agent/v1alpha1/agent.proto",
  package: "agent.v1alpha1",
  service: "AgentAPI",
  methods: agentMethods,
  enums: {
    ConditionType: [
      ...["Unknown", "ClusterReady", "ControlPlaneReady", "NodeReady", "CniAddonReady", "PackageReady"],
      ...["UpgradeSuccess", "DeleteSuccess", "InstallSuccess"],
    ],
  },
  messages: {
    Cluster: { apiVersion: "string", kind: "string", spec: "ClusterSpec", status: "ClusterStatus" },
    CreateClusterRequest: { apiVersion: "string", kind: "string", metadata: "map", spec: "ClusterSpec" },
    UpgradeClusterRequest: { apiVersion: "string", kind: "string", spec: "ClusterSpec" },
    PatchClusterRequest: { apiVersion: "string", kind: "string", spec: "ClusterSpec" },
    ClusterSpec: {
      clusterType: "string",
      clusterName: "string",
      networking: "ClusterNetworking",
      storage: "ClusterStorage",
      apiServer: "ClusterAPIServer",
      version: "string",
      disableWorkloads: "optional bool",
      extraArgs: "map",
      clusterRuntime: "ClusterRuntime",
    },
    ClusterNetworking: {
      podSubnet: "string",
      svcSubnet: "string",
      cniManifestURL: "string",
      cniName: "string",
      cniVersion: "string",
      cilium: "Cilium",
    },
    Cilium: { cliVersion: "string", installKubeProxy: "bool" },
    ClusterStorage: { clusterCsi: "ContainerStorageInterface" },
    ContainerStorageInterface: { name: "string", version: "string" },
    ClusterAPIServer: { certSANs: "repeated string" },
    ClusterRuntime: { customiseClusterRuntime: "bool", clusterCri: "ContainerRuntimeInterface" },
    ContainerRuntimeInterface: {
      privateRegistryEndpoints: "repeated string",
      privateRegistryFQDN: "string",
      skipTls: "bool",
      registryAuth: "RegistryAuth",
      certFiles: "repeated string",
    },
    RegistryAuth: { isAuthRequired: "bool", username: "string", password: "string" },
    ClusterStatus: {
      kubernetesVersion: "string",
      cniVersion: "string",
      phase: "string",
      unschedulable: "bool",
      conditions: "repeated Condition",
    },
    Condition: {
      type: "ConditionType",
      status: "string",
      lastTransitionTime: "timestamp",
      reason: "string",
      message: "string",
      severity: "string",
    },
    GetClusterRequest: {},
    DeleteClusterRequest: {},
    AuditHistoryRequest: {},
    AuditHistoryResponse: { operations: "repeated Operations" },
    Operations: {
      operation: "string",
      Status: "string",
      reason: "string",
      message: "string",
      lastExecuted: "timestamp",
      clusterType: "string",
      currentVersion: "string",
    },
    GetKubeconfigRequest: {},
    Kubeconfig: { contents: "string" },
    ResetKubeconfigRequest: {},
    ClusterCertificateRequest: {},
    ClusterCertificatesResponse: { CertsInfo: "repeated certsInfo" },
    certsInfo: { name: "string", remainingDaysToExpire: "int64", expiryDate: "string", rotationDate: "string" },
    GetClusterStatusReconcilerRequest: {},
    GetClusterStatusReconcilerResponse: { reconciler: "Reconciler" },
    Reconciler: { name: "string", status: "string" },
    GetTasksRequest: {},
    Tasks: { operation: "string", tasks: "repeated Task" },
    Task: { name: "string", status: "string", output: "repeated string", milliseconds: "int64" },
  },
};
