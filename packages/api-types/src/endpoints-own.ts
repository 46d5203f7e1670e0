import { z } from "zod";
import * as address from "./address.ts";
import * as agentApi from "./agent-api.ts";
import * as audit from "./audit.ts";
import * as tokens from "./auth-tokens.ts";
import { empty } from "./bounds.ts";
import * as ceph from "./ceph.ts";
import * as certificates from "./certificates.ts";
import * as cluster from "./cluster.ts";
import { type EndpointRules, endpoint } from "./endpoint.ts";
import { failoverEvidenceResponse } from "./failover.ts";
import { featureStates } from "./feature.ts";
import { nodeHistory, nodeVersions } from "./history.ts";
import * as images from "./images.ts";
import * as invitations from "./invitations.ts";
import * as joinTokens from "./join-tokens.ts";
import * as members from "./members.ts";
import { meshLinks, meshStatus } from "./mesh.ts";
import * as migration from "./migration.ts";
import * as operation from "./operation.ts";
import * as purge from "./purge.ts";
import * as recovery from "./recovery.ts";
import type { EndpointName } from "./routes.ts";
import { securityReport } from "./security.ts";
import * as snapshots from "./snapshots.ts";
import { stopStartRequest, stopStartResponse } from "./stop-start.ts";
import * as upgrade from "./upgrade.ts";
import * as virtualIp from "./virtual-ip.ts";

/** Endpoints beyond the contract. */
export const ownEndpoints = {
  /** Webhook of kube-apiserver. */
  reviewNodeAccess: endpoint({
    access: "anyone",
    plain: "application/json",
    strict: false,
    request: tokens.subjectAccessReview,
    response: tokens.subjectAccessReview,
  }),

  listJoinTokens: endpoint({
    access: "trusted-control-plane",
    response: joinTokens.listJoinTokensResponse,
  }),
  revokeJoinToken: endpoint({
    access: "trusted-control-plane",
    response: empty,
  }),

  /** Creates a token of `k8s add-node` and opens the port that accepts it. */
  createInvitation: endpoint({
    access: "trusted-control-plane",
    request: invitations.invitationRequest,
    response: invitations.invitationResponse,
  }),
  /** Makes all of these tokens invalid and closes their port. */
  revokeInvitations: endpoint({
    access: "trusted-control-plane",
    response: empty,
  }),

  /** The status as this node sees it, also on a worker. */
  nodeView: endpoint({
    access: "trusted",
    response: cluster.getClusterStatusResponse,
  }),
  meshStatus: endpoint({ access: "trusted", response: meshStatus }),
  /** Which nodes reach which. */
  meshLinks: endpoint({ access: "trusted", response: meshLinks }),

  nodeHistory: endpoint({ access: "trusted", response: nodeHistory }),
  nodeVersions: endpoint({ access: "trusted", response: nodeVersions }),

  featureStates: endpoint({ access: "member", response: featureStates }),
  highAvailability: endpoint({ access: "member", response: cluster.highAvailability }),
  listMembers: endpoint({ access: "member", response: members.listMembersResponse }),
  /** The control planes may disagree. */
  deadMembers: endpoint({
    access: "trusted-control-plane",
    response: members.deadMembersResponse,
  }),
  failoverEvidence: endpoint({ access: "trusted-control-plane", response: failoverEvidenceResponse }),
  /** The body contains the secret of a join token. */
  reserveMember: endpoint({
    access: "anyone",
    request: members.reserveRequest,
    response: members.reserveResponse,
  }),
  /** The body contains the secret of a join token. */
  prepareMember: endpoint({
    access: "anyone",
    request: members.prepareRequest,
    response: members.prepareResponse,
  }),
  /** The body contains the secret of a join token. A member proves its key instead. */
  checkPorts: endpoint({
    access: "anyone",
    request: members.checkPortsRequest,
    response: members.checkPortsResponse,
  }),
  /** The client certificate proves the caller's key. */
  ownMembership: endpoint({
    access: "anyone",
    response: members.membershipResponse,
  }),
  leave: endpoint({
    access: "trusted",
    request: cluster.leaveRequest,
    response: cluster.leaveResponse,
  }),
  /** Stops this node's Pods and services until `startNode`, also across reboots. */
  stopNode: endpoint({ access: "trusted", request: stopStartRequest, response: stopStartResponse }),
  /** Starts a stopped node. Only a single control plane waits until its services are ready. */
  startNode: endpoint({ access: "trusted", request: stopStartRequest, response: stopStartResponse }),
  /** Requires the key of a node with a reservation or membership. */
  advanceMember: endpoint({
    access: "anyone",
    request: members.advanceRequest,
    response: empty,
  }),

  setAddress: endpoint({
    access: "trusted",
    request: address.setAddressRequest,
    response: address.setAddressResponse,
  }),
  /** Requires the key of a member. */
  moveMember: endpoint({
    access: "anyone",
    request: address.moveMemberRequest,
    response: address.moveMemberResponse,
  }),
  /** Requires the key of a worker. */
  renewMember: endpoint({
    access: "anyone",
    request: certificates.renewMemberRequest,
    response: certificates.renewMemberResponse,
  }),
  /** Requires the key of a worker. */
  memberAuthorities: endpoint({
    access: "anyone",
    request: certificates.memberAuthoritiesRequest,
    response: certificates.memberAuthorities,
  }),
  certificateRequest: endpoint({
    access: "trusted",
    request: certificates.certificateRequest,
    response: certificates.certificateRequestResponse,
  }),
  listSigningRequests: endpoint({
    access: "trusted-control-plane",
    response: certificates.listSigningRequestsResponse,
  }),
  authorityRotation: endpoint({
    access: "trusted-control-plane",
    response: certificates.authorityRotation,
  }),
  rotateAuthorities: endpoint({
    access: "trusted-control-plane",
    request: certificates.rotateAuthoritiesRequest,
    response: certificates.authorityRotation,
  }),
  membersMoved: endpoint({
    access: "trusted",
    request: address.membersMovedRequest,
    response: empty,
  }),
  /** Called by other control planes. */
  datastoreCopy: endpoint({
    access: "trusted-control-plane",
    response: recovery.datastoreCopy,
  }),
  checkApiAddresses: endpoint({
    access: "trusted-control-plane",
    request: virtualIp.checkApiAddressesRequest,
    response: virtualIp.checkApiAddressesResponse,
  }),
  virtualIpState: endpoint({
    access: "trusted-control-plane",
    response: virtualIp.virtualIpState,
  }),
  clusterEpoch: endpoint({
    access: "trusted-control-plane",
    response: recovery.clusterEpoch,
  }),
  recoveryPlan: endpoint({
    access: "trusted-control-plane",
    response: recovery.recoveryPlan,
  }),
  recover: endpoint({
    access: "trusted-control-plane",
    request: recovery.recoverRequest,
    response: recovery.recoverResponse,
  }),

  /** For Prometheus. */
  metrics: endpoint({ access: "monitoring", plain: "text/plain", response: z.string() }),
  /** The description of this API. */
  openApi: endpoint({
    access: "anyone",
    beforeInit: true,
    plain: "application/json",
    response: z.record(z.string(), z.json()),
  }),
  datastoreStatus: endpoint({
    access: "trusted-control-plane",
    response: migration.datastoreReport,
  }),
  migrateDatastore: endpoint({
    access: "trusted-control-plane",
    request: migration.migrateRequest,
    response: migration.migrateResponse,
  }),
  rotateSealKey: endpoint({
    access: "trusted-control-plane",
    response: migration.sealKeyState,
  }),
  /** Requires the key of a control plane. */
  sealKeys: endpoint({
    access: "anyone",
    response: migration.sealKeysResponse,
  }),

  createSnapshotKey: endpoint({
    access: "trusted-control-plane",
    request: snapshots.snapshotKeyRequest,
    response: snapshots.snapshotKeyResponse,
  }),
  listSnapshots: endpoint({
    access: "trusted-control-plane",
    beforeInit: true,
    request: snapshots.listSnapshotsRequest,
    response: snapshots.listSnapshotsResponse,
  }),
  saveSnapshot: endpoint({
    access: "trusted-control-plane",
    request: snapshots.saveSnapshotRequest,
    response: snapshots.snapshot,
  }),
  fetchSnapshot: endpoint({
    access: "trusted-control-plane",
    beforeInit: true,
    request: snapshots.fetchSnapshotRequest,
    response: snapshots.snapshot,
  }),
  snapshotStore: endpoint({
    access: "trusted-control-plane",
    response: snapshots.snapshotStoreStatus,
  }),
  setSnapshotStore: endpoint({
    access: "trusted-control-plane",
    request: snapshots.setSnapshotStoreRequest,
    response: empty,
  }),
  snapshotSchedule: endpoint({
    access: "trusted-control-plane",
    response: snapshots.snapshotScheduleStatus,
  }),
  setSnapshotSchedule: endpoint({
    access: "trusted-control-plane",
    request: snapshots.snapshotScheduleRequest,
    response: empty,
  }),
  planRestore: endpoint({
    access: "trusted",
    beforeInit: true,
    request: snapshots.restorePlanRequest,
    response: snapshots.restorePlan,
  }),
  restoreSnapshot: endpoint({
    access: "trusted",
    beforeInit: true,
    request: snapshots.restoreRequest,
    response: snapshots.restoreResponse,
  }),

  /** Which nodes an upgrade would change, and what is in the way. */
  planUpgrade: endpoint({
    access: "trusted-control-plane",
    response: upgrade.upgradePlan,
  }),
  upgradeStatus: endpoint({
    access: "trusted-control-plane",
    response: upgrade.upgradeStatus,
  }),
  /** Answers when the upgrade has begun. */
  applyUpgrade: endpoint({
    access: "trusted-control-plane",
    request: upgrade.applyUpgradeRequest,
    response: upgrade.upgradeStatus,
  }),
  /** Pauses or resumes the upgrade. The node whose turn it is finishes. */
  changeUpgrade: endpoint({
    access: "trusted-control-plane",
    request: upgrade.changeUpgradeRequest,
    response: upgrade.upgradeStatus,
  }),
  /** The node whose turn it is finishes. */
  abortUpgrade: endpoint({
    access: "trusted-control-plane",
    response: upgrade.upgradeStatus,
  }),
  /** Requires the key of a member. */
  reportRelease: endpoint({
    access: "anyone",
    request: upgrade.upgradeReport,
    response: upgrade.upgradeReportResponse,
  }),

  /** The image archives of the cluster, and how far each node is with them. */
  listImages: endpoint({
    access: "trusted-control-plane",
    response: images.listImagesResponse,
  }),
  /** Answers when all nodes know of the archives. */
  importImages: endpoint({
    access: "trusted-control-plane",
    request: images.importImagesRequest,
    response: images.importImagesResponse,
  }),
  /** Images that nodes have imported stay there. */
  removeImages: endpoint({ access: "trusted-control-plane", response: empty }),
  /** The archive, from the byte in the header `Range` on. */
  imageArchive: endpoint({
    access: "member",
    plain: "application/octet-stream",
    response: z.string(),
  }),
  /** Requires the key of a member. */
  reportImages: endpoint({
    access: "anyone",
    request: images.imagesReport,
    response: images.imagesReportResponse,
  }),

  /** Lists the objects that a purge would delete. */
  planPurge: endpoint({ access: "trusted-control-plane", request: purge.purgePlanRequest, response: purge.purgePlan }),
  /** Deletes the users' objects that keep the CRDs of disabled features in the cluster. */
  purgeFeatures: endpoint({ access: "trusted-control-plane", request: purge.purgeRequest, response: empty }),
  /** Creates StorageClasses for an existing Ceph cluster. */
  connectCeph: endpoint({
    access: "trusted-control-plane",
    request: ceph.connectCephRequest,
    response: ceph.connectCephResponse,
  }),

  /** Compares this node with the CIS Kubernetes Benchmark. */
  securityCheck: endpoint({ access: "trusted", response: securityReport }),
  /** Security-relevant actions through this node. */
  audit: endpoint({
    access: "trusted",
    beforeInit: true,
    request: audit.auditRequest,
    response: audit.auditResponse,
  }),

  /** The agent API has a port of its own, and is off until somebody switches it on. */
  agentApiStatus: endpoint({
    access: "trusted",
    beforeInit: true,
    response: agentApi.agentApiStatus,
  }),
  setAgentApi: endpoint({
    access: "trusted",
    beforeInit: true,
    request: agentApi.setAgentApiRequest,
    response: agentApi.agentApiStatus,
  }),
  createAgentCredentials: endpoint({
    access: "trusted",
    beforeInit: true,
    request: agentApi.agentCredentialsRequest,
    response: agentApi.agentCredentials,
  }),
  /** Makes the certificates of all clients invalid. */
  revokeAgentCredentials: endpoint({
    access: "trusted",
    beforeInit: true,
    response: empty,
  }),

  listOperations: endpoint({
    access: "trusted",
    beforeInit: true,
    response: operation.listOperationsResponse,
  }),
  getOperation: endpoint({
    access: "trusted",
    beforeInit: true,
    response: operation.getOperationResponse,
  }),
  cancelOperation: endpoint({
    access: "trusted",
    beforeInit: true,
    response: empty,
  }),
} as const satisfies Partial<Record<EndpointName, EndpointRules>>;
