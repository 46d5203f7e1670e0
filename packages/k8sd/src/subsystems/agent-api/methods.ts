/** What a client certificate allows. An admin may also do what a viewer may. */
export type AgentRole = "admin" | "viewer";

export interface AgentMethod {
  readonly http: readonly [method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE", path: string];
  readonly role: AgentRole;
}

const cluster = "/api/v1alpha1/cluster";

/** The REST path and the role of each method in proto/agent/v1alpha1/agent.proto. */
export const agentMethods = {
  GetCluster: { http: ["GET", cluster], role: "viewer" },
  CreateCluster: { http: ["POST", cluster], role: "admin" },
  UpgradeCluster: { http: ["PUT", cluster], role: "admin" },
  PatchCluster: { http: ["PATCH", cluster], role: "admin" },
  DeleteCluster: { http: ["DELETE", cluster], role: "admin" },
  AuditHistory: { http: ["GET", `${cluster}/audit`], role: "viewer" },
  /** The kubeconfig has all rights, so a viewer may not read it. */
  GetKubeconfig: { http: ["GET", "/api/v1alpha1/kubeconfig"], role: "admin" },
  ResetCerts: { http: ["DELETE", "/api/v1alpha1/certs"], role: "admin" },
  GetCerts: { http: ["GET", "/api/v1alpha1/certs"], role: "viewer" },
  GetReconcilerRequest: { http: ["GET", "/api/v1alpha1/reconciler"], role: "viewer" },
  /** An addition: the steps of the newest operation with their output. */
  GetTasks: { http: ["GET", `${cluster}/tasks`], role: "viewer" },
} as const satisfies Record<string, AgentMethod>;
export type AgentMethodName = keyof typeof agentMethods;
