export type Method = "GET" | "PUT" | "POST" | "DELETE" | "PATCH";

export interface Route {
  readonly method: Method;
  /** `{id}` matches a path segment. */
  readonly path: `/${string}`;
}

/**
 * The method and path of each endpoint; `endpoints.ts` adds its access rule and schemas. This file imports nothing, so that the
 * CLI starts without loading the schemas.
 */
export const routes = {
  clusterStatus: { method: "GET", path: "/1.0/k8sd/cluster" },
  bootstrap: { method: "POST", path: "/1.0/k8sd/cluster" },
  localNode: { method: "GET", path: "/1.0/k8sd/node" },
  createJoinToken: { method: "POST", path: "/1.0/k8sd/cluster/tokens" },
  join: { method: "POST", path: "/1.0/k8sd/cluster/join" },
  removeNode: { method: "POST", path: "/1.0/k8sd/cluster/remove" },
  workerInfo: { method: "POST", path: "/1.0/k8sd/worker/info" },
  refreshCertificatesPlan: { method: "POST", path: "/1.0/k8sd/refresh-certs/plan" },
  refreshCertificatesRun: { method: "POST", path: "/1.0/k8sd/refresh-certs/run" },
  refreshCertificatesUpdate: { method: "POST", path: "/1.0/k8sd/refresh-certs/update" },
  certificatesStatus: { method: "GET", path: "/1.0/k8sd/certs-status" },
  kubeconfig: { method: "GET", path: "/1.0/k8sd/kubeconfig" },
  clusterConfig: { method: "GET", path: "/1.0/k8sd/cluster/config" },
  updateClusterConfig: { method: "PUT", path: "/1.0/k8sd/cluster/config" },
  createAuthToken: { method: "POST", path: "/1.0/kubernetes/auth/tokens" },
  revokeAuthToken: { method: "DELETE", path: "/1.0/kubernetes/auth/tokens" },
  reviewToken: { method: "POST", path: "/1.0/kubernetes/auth/webhook" },
  capiCreateJoinToken: { method: "POST", path: "/1.0/x/capi/generate-join-token" },
  setCapiAuthToken: { method: "POST", path: "/1.0/x/capi/set-auth-token" },
  capiRemoveNode: { method: "POST", path: "/1.0/x/capi/remove-node" },
  capiCertificatesExpiry: { method: "POST", path: "/1.0/x/capi/certificates-expiry" },
  capiRefreshCertificatesPlan: { method: "POST", path: "/1.0/x/capi/refresh-certs/plan" },
  capiRefreshCertificatesRun: { method: "POST", path: "/1.0/x/capi/refresh-certs/run" },
  capiApproveCertificates: { method: "POST", path: "/1.0/x/capi/refresh-certs/approve" },
  snapRefresh: { method: "POST", path: "/1.0/snap/refresh" },
  snapRefreshStatus: { method: "POST", path: "/1.0/snap/refresh-status" },

  root: { method: "GET", path: "/" },
  serverStatus: { method: "GET", path: "/core/1.0" },
  serverReady: { method: "GET", path: "/core/1.0/ready" },

  reviewNodeAccess: { method: "POST", path: "/1.0/kubernetes/auth/node-webhook" },

  createUserKubeconfig: { method: "POST", path: "/1.0/k8sd/users/kubeconfig" },
  oidcKubeconfig: { method: "GET", path: "/1.0/k8sd/users/oidc-kubeconfig" },
  listUserTokens: { method: "GET", path: "/1.0/k8sd/users/tokens" },
  revokeUserTokens: { method: "DELETE", path: "/1.0/k8sd/users/tokens" },
  listJoinTokens: { method: "GET", path: "/1.0/k8sd/cluster/tokens" },
  revokeJoinToken: { method: "DELETE", path: "/1.0/k8sd/cluster/tokens/{id}" },

  createInvitation: { method: "POST", path: "/1.0/k8sd/cluster/invitations" },
  revokeInvitations: { method: "DELETE", path: "/1.0/k8sd/cluster/invitations" },

  nodeView: { method: "GET", path: "/1.0/k8sd/status" },
  meshStatus: { method: "GET", path: "/1.0/k8sd/mesh" },
  meshLinks: { method: "GET", path: "/1.0/k8sd/mesh/links" },

  nodeHistory: { method: "GET", path: "/1.0/k8sd/node/history" },
  nodeVersions: { method: "GET", path: "/1.0/k8sd/versions" },

  featureStates: { method: "GET", path: "/1.0/k8sd/features" },
  highAvailability: { method: "GET", path: "/1.0/k8sd/high-availability" },
  listMembers: { method: "GET", path: "/1.0/k8sd/members" },
  deadMembers: { method: "GET", path: "/1.0/k8sd/members/dead" },
  failoverEvidence: { method: "GET", path: "/1.0/k8sd/members/evidence" },
  reserveMember: { method: "POST", path: "/1.0/k8sd/members/reserve" },
  prepareMember: { method: "POST", path: "/1.0/k8sd/members/prepare" },
  checkPorts: { method: "POST", path: "/1.0/k8sd/members/ports" },
  ownMembership: { method: "GET", path: "/1.0/k8sd/members/self" },
  leave: { method: "POST", path: "/1.0/k8sd/cluster/leave" },
  stopNode: { method: "POST", path: "/1.0/k8sd/node/stop" },
  startNode: { method: "POST", path: "/1.0/k8sd/node/start" },
  advanceMember: { method: "POST", path: "/1.0/k8sd/members/advance" },

  setAddress: { method: "POST", path: "/1.0/k8sd/node/address" },
  moveMember: { method: "POST", path: "/1.0/k8sd/members/move" },
  renewMember: { method: "POST", path: "/1.0/k8sd/members/certificates" },
  memberAuthorities: { method: "POST", path: "/1.0/k8sd/members/authorities" },
  certificateRequest: { method: "POST", path: "/1.0/k8sd/certificates/request" },
  listSigningRequests: { method: "GET", path: "/1.0/k8sd/certificates/requests" },
  authorityRotation: { method: "GET", path: "/1.0/k8sd/certificates/rotation" },
  rotateAuthorities: { method: "POST", path: "/1.0/k8sd/certificates/rotation" },
  membersMoved: { method: "POST", path: "/1.0/k8sd/members/addresses" },
  checkApiAddresses: { method: "POST", path: "/1.0/k8sd/node/api-addresses/check" },
  virtualIpState: { method: "GET", path: "/1.0/k8sd/node/virtual-ip" },
  datastoreCopy: { method: "GET", path: "/1.0/k8sd/cluster/copy" },
  clusterEpoch: { method: "GET", path: "/1.0/k8sd/cluster/epoch" },
  recoveryPlan: { method: "GET", path: "/1.0/k8sd/cluster/recovery" },
  recover: { method: "POST", path: "/1.0/k8sd/cluster/recovery" },

  metrics: { method: "GET", path: "/metrics" },
  openApi: { method: "GET", path: "/1.0/openapi.json" },
  datastoreStatus: { method: "GET", path: "/1.0/k8sd/datastore" },
  migrateDatastore: { method: "POST", path: "/1.0/k8sd/datastore/migration" },
  rotateSealKey: { method: "POST", path: "/1.0/k8sd/datastore/seal-key" },
  sealKeys: { method: "GET", path: "/1.0/k8sd/datastore/seal-key" },

  secretsStatus: { method: "GET", path: "/1.0/k8sd/secrets" },
  changeSecrets: { method: "POST", path: "/1.0/k8sd/secrets" },
  secretsObstacle: { method: "GET", path: "/1.0/k8sd/secrets/obstacle" },

  createSnapshotKey: { method: "POST", path: "/1.0/k8sd/snapshots/key" },
  listSnapshots: { method: "GET", path: "/1.0/k8sd/snapshots" },
  saveSnapshot: { method: "POST", path: "/1.0/k8sd/snapshots" },
  fetchSnapshot: { method: "POST", path: "/1.0/k8sd/snapshots/fetch" },
  snapshotStore: { method: "GET", path: "/1.0/k8sd/snapshots/store" },
  setSnapshotStore: { method: "PUT", path: "/1.0/k8sd/snapshots/store" },
  snapshotSchedule: { method: "GET", path: "/1.0/k8sd/snapshots/schedule" },
  setSnapshotSchedule: { method: "PUT", path: "/1.0/k8sd/snapshots/schedule" },
  planRestore: { method: "POST", path: "/1.0/k8sd/snapshots/restore/plan" },
  restoreSnapshot: { method: "POST", path: "/1.0/k8sd/snapshots/restore" },

  planUpgrade: { method: "GET", path: "/1.0/k8sd/upgrade/plan" },
  upgradeStatus: { method: "GET", path: "/1.0/k8sd/upgrade" },
  applyUpgrade: { method: "POST", path: "/1.0/k8sd/upgrade" },
  changeUpgrade: { method: "PUT", path: "/1.0/k8sd/upgrade" },
  abortUpgrade: { method: "DELETE", path: "/1.0/k8sd/upgrade" },
  reportRelease: { method: "POST", path: "/1.0/k8sd/upgrade/report" },

  listImages: { method: "GET", path: "/1.0/k8sd/images" },
  importImages: { method: "POST", path: "/1.0/k8sd/images" },
  removeImages: { method: "DELETE", path: "/1.0/k8sd/images/{id}" },
  imageArchive: { method: "GET", path: "/1.0/k8sd/images/{id}" },
  reportImages: { method: "POST", path: "/1.0/k8sd/members/images" },

  planPurge: { method: "GET", path: "/1.0/k8sd/features/purge" },
  purgeFeatures: { method: "POST", path: "/1.0/k8sd/features/purge" },
  connectCeph: { method: "POST", path: "/1.0/k8sd/ceph" },

  securityCheck: { method: "GET", path: "/1.0/k8sd/security/check" },
  audit: { method: "GET", path: "/1.0/k8sd/audit" },

  agentApiStatus: { method: "GET", path: "/1.0/k8sd/agent-api" },
  setAgentApi: { method: "PUT", path: "/1.0/k8sd/agent-api" },
  createAgentCredentials: { method: "POST", path: "/1.0/k8sd/agent-api/credentials" },
  revokeAgentCredentials: { method: "DELETE", path: "/1.0/k8sd/agent-api/credentials" },

  listOperations: { method: "GET", path: "/1.0/k8sd/operations" },
  getOperation: { method: "GET", path: "/1.0/k8sd/operations/{id}" },
  cancelOperation: { method: "DELETE", path: "/1.0/k8sd/operations/{id}" },
} as const satisfies Record<string, Route>;

export type EndpointName = keyof typeof routes;
