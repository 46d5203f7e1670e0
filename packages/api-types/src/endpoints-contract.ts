import { z } from "zod";
import * as tokens from "./auth-tokens.ts";
import { empty } from "./bounds.ts";
import * as certificates from "./certificates.ts";
import * as cluster from "./cluster.ts";
import * as config from "./cluster-config.ts";
import { serverStatus } from "./core.ts";
import { type EndpointRules, endpoint } from "./endpoint.ts";
import * as joinTokens from "./join-tokens.ts";
import { localNodeStatus, nodeStatus } from "./node.ts";
import type { EndpointName } from "./routes.ts";
import * as snap from "./snap.ts";

/** The endpoints of the contract with their numbers there, and the core API at the end. */
export const contractEndpoints = {
  /* 1 */ clusterStatus: endpoint({
    access: "trusted-control-plane",
    beforeInit: true,
    response: cluster.getClusterStatusResponse,
  }),
  /* 2 */ bootstrap: endpoint({
    access: "trusted",
    beforeInit: true,
    request: cluster.bootstrapRequest,
    response: nodeStatus,
  }),
  /* 3 */ localNode: endpoint({ access: "trusted", response: localNodeStatus }),
  /* 4 */ createJoinToken: endpoint({
    access: "trusted-control-plane",
    request: joinTokens.joinTokenRequest,
    response: joinTokens.joinTokenResponse,
  }),
  /* 5 */ join: endpoint({
    access: "trusted",
    beforeInit: true,
    request: cluster.joinRequest,
    response: empty,
  }),
  /* 6 */ removeNode: endpoint({
    access: "trusted-control-plane",
    request: cluster.removeNodeRequest,
    response: empty,
  }),
  /* 7: always refused */ workerInfo: endpoint({
    access: "anyone",
    request: cluster.workerInfoRequest,
    response: cluster.workerInfoResponse,
  }),
  /* 8 */ refreshCertificatesPlan: endpoint({
    access: "trusted",
    request: certificates.refreshCertificatesPlanRequest,
    response: certificates.refreshCertificatesPlanResponse,
  }),
  /* 9 */ refreshCertificatesRun: endpoint({
    access: "trusted",
    request: certificates.refreshCertificatesRunRequest,
    response: certificates.refreshCertificatesRunResponse,
  }),
  /* 10 */ refreshCertificatesUpdate: endpoint({
    access: "trusted",
    request: certificates.refreshCertificatesUpdateRequest,
    response: empty,
  }),
  /* 11 */ certificatesStatus: endpoint({
    access: "trusted",
    response: certificates.certificatesStatusResponse,
  }),
  /* 12 */ kubeconfig: endpoint({
    access: "trusted-control-plane",
    request: certificates.kubeconfigRequest,
    response: certificates.kubeconfigResponse,
  }),
  /* 13 */ clusterConfig: endpoint({
    access: "trusted-control-plane",
    response: config.getClusterConfigResponse,
  }),
  /* 14 */ updateClusterConfig: endpoint({
    access: "trusted-control-plane",
    request: config.updateClusterConfigRequest,
    response: config.updateClusterConfigResponse,
  }),
  /* 15 */ createAuthToken: endpoint({
    access: "trusted",
    strict: false,
    request: tokens.createAuthTokenRequest,
    response: tokens.createAuthTokenResponse,
  }),
  /* 16 */ revokeAuthToken: endpoint({
    access: "trusted",
    strict: false,
    request: tokens.revokeAuthTokenRequest,
    response: z.null(),
  }),
  /* 17 */ reviewToken: endpoint({
    access: "anyone",
    plain: "application/json",
    strict: false,
    request: tokens.tokenReview,
    response: tokens.tokenReview,
  }),
  /* 18 */ capiCreateJoinToken: endpoint({
    access: "capi-auth-token",
    request: joinTokens.joinTokenRequest,
    response: joinTokens.joinTokenResponse,
  }),
  /* 19 */ setCapiAuthToken: endpoint({
    access: "trusted",
    strict: false,
    request: tokens.setCapiAuthTokenRequest,
    response: empty,
  }),
  /* 20 */ capiRemoveNode: endpoint({
    access: "capi-auth-token",
    request: cluster.removeNodeRequest,
    response: empty,
  }),
  /* 21 */ capiCertificatesExpiry: endpoint({
    access: "node-token",
    response: certificates.certificatesExpiryResponse,
  }),
  /* 22 */ capiRefreshCertificatesPlan: endpoint({
    access: "node-token",
    request: certificates.refreshCertificatesPlanRequest,
    response: certificates.refreshCertificatesPlanResponse,
  }),
  /* 23 */ capiRefreshCertificatesRun: endpoint({
    access: "node-token",
    request: certificates.refreshCertificatesRunRequest,
    response: certificates.refreshCertificatesRunResponse,
  }),
  /* 24 */ capiApproveCertificates: endpoint({
    access: "capi-auth-token",
    request: certificates.approveCertificatesRequest,
    response: empty,
  }),
  /* 25 */ snapRefresh: endpoint({
    access: "node-token",
    request: snap.snapRefreshRequest,
    response: snap.snapRefreshResponse,
  }),
  /* 26 */ snapRefreshStatus: endpoint({
    access: "node-token",
    request: snap.snapRefreshStatusRequest,
    response: snap.snapRefreshStatusResponse,
  }),

  /** Clients use this list of API versions as a probe. */
  root: endpoint({ access: "anyone", beforeInit: true, response: z.array(z.string()) }),
  serverStatus: endpoint({ access: "anyone", beforeInit: true, response: serverStatus }),
  serverReady: endpoint({ access: "trusted", beforeInit: true, response: empty }),
} as const satisfies Partial<Record<EndpointName, EndpointRules>>;
