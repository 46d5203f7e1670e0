import type {
  AdvanceRequest,
  AgentApiStatus,
  AgentCredentials,
  AgentCredentialsRequest,
  AuthorityRotation,
  CertificateRequest,
  CertificateRequestResponse,
  CertificatesStatusResponse,
  CheckPortsRequest,
  CheckPortsResponse,
  ClusterEpoch,
  ClusterStatus,
  DatastoreCopy,
  DatastoreReport,
  DeadMembersResponse,
  Empty,
  FeatureStates,
  GetClusterConfigResponse,
  GetOperationResponse,
  ImagesReport,
  ImagesReportResponse,
  ImportImagesResponse,
  InvitationRequest,
  InvitationResponse,
  JoinToken,
  LeaveResponse,
  ListImagesResponse,
  ListMembersResponse,
  ListSnapshotsRequest,
  ListSnapshotsResponse,
  LocalNodeStatus,
  MemberAuthorities,
  MemberAuthoritiesRequest,
  MembershipResponse,
  MembersMovedRequest,
  MeshLinks,
  MeshStatus,
  MigrateResponse,
  MoveMemberRequest,
  MoveMemberResponse,
  NodeHistory,
  NodeStatus,
  NodeVersions,
  OperationEvent,
  OperationStatus,
  PrepareRequest,
  PrepareResponse,
  RecoverResponse,
  RecoveryPlan,
  RefreshCertificatesPlanRequest,
  RefreshCertificatesPlanResponse,
  RefreshCertificatesRunRequest,
  RefreshCertificatesRunResponse,
  RefreshCertificatesUpdateRequest,
  RenewMemberRequest,
  RenewMemberResponse,
  ReserveRequest,
  ReserveResponse,
  RestorePlan,
  RestoreResponse,
  RotateAuthoritiesRequest,
  SealKeyState,
  SealKeysResponse,
  SetAddressResponse,
  SetSnapshotStoreRequest,
  SnapRefreshStatusResponse,
  Snapshot,
  SnapshotKeyRequest,
  SnapshotKeyResponse,
  SnapshotScheduleRequest,
  SnapshotScheduleStatus,
  SnapshotStoreStatus,
  UpdateClusterConfigResponse,
  UpgradePlan,
  UpgradeReport,
  UpgradeReportResponse,
  UpgradeStatus,
} from "@k8sd/api-types";
import type { SnapTarget } from "../core/host/snap-package.ts";
import type { AuditEntry } from "../core/node-db/audit.ts";
import type { Actor } from "../core/node-db/record-audit.ts";
import type { SetAddressOrder } from "../subsystems/address/set-address.ts";
import type { AgentApiOrder } from "../subsystems/agent-api/store.ts";
import type { TokenUser } from "../subsystems/auth/auth-tokens.ts";
import type { FetchOrder } from "../subsystems/backup/fetch.ts";
import type { RestoreOrder } from "../subsystems/backup/restore/restore.ts";
import type { SaveOrder } from "../subsystems/backup/snapshots.ts";
import type { ConfigureOrder } from "../subsystems/configuration/change/configure.ts";
import type { MigrateOrder } from "../subsystems/datastore/migrate/migrate.ts";
import type { ImportOrder } from "../subsystems/images/api.ts";
import type { BootstrapOrder } from "../subsystems/membership/bootstrap/prepare.ts";
import type { JoinOrder } from "../subsystems/membership/join/prepare.ts";
import type { LeaveOrder } from "../subsystems/membership/leave/leave.ts";
import type { RemoveOrder } from "../subsystems/membership/remove/remove.ts";
import type { TokenOrder } from "../subsystems/membership/tokens/issue-join-token.ts";
import type { RecoverOrder } from "../subsystems/recovery/api.ts";
import type { UpgradeOrder } from "../subsystems/upgrade/api.ts";

/** Clients compare these texts. All but "online" reject requests that are not allowed before the bootstrap. */
export type DatabaseStatus =
  | "Database is online"
  | "Database is waiting for an upgrade"
  | "Database is still starting"
  | "Database is not yet initialized"
  | "Database is offline";

export interface OperationRun<R> {
  readonly id: string;
  /** All events from the first, also for late readers. Ends with the operation. */
  readonly events: AsyncIterable<OperationEvent>;
  readonly result: Promise<R>;
}

export interface Caller extends Actor {
  /**
   * SHA-256 of the public key (SPKI, DER) that the caller proved; set only for endpoints that identify callers by their
   * key.
   */
  readonly key?: string;
  /** DNS names in the caller's certificate. The caller chose them itself. */
  readonly names?: readonly string[];
}

interface RequestOptions {
  readonly requestId: string;
  readonly caller: Caller;
}

/**
 * Everything that the transports call. Reads take the caller's signal, which ends with the connection, the deadline or
 * the daemon. Operations take none: a closed connection does not stop a change, `cancel` does.
 */
export interface Domain {
  databaseStatus(): DatabaseStatus;
  /** True when the start is finished, also on a node that is not bootstrapped. */
  ready(): boolean;
  /** The node's name, and its `ip:port` ("" before the bootstrap). */
  identity(): { readonly name: string; readonly address: string };
  /**
   * As `trustedKeys`, but of the workers. They have fewer rights, so that a compromised worker does not compromise the
   * cluster.
   */
  workerKeys(): ReadonlySet<string>;
  /** May throw when the role is unknown. */
  isWorker(): boolean;
  /**
   * SHA-256 of the public keys (SPKI, DER; lower-case hex) of this node and the control planes, which have all rights.
   */
  trustedKeys(): ReadonlySet<string>;
  /**
   * True when the ID belongs to a member of the cluster, also during its join or removal, as far as this node knows.
   */
  isMember(id: string): boolean;
  /**
   * SHA-256 of the token that this header must contain; undefined when none is set. Throws when the token cannot be
   * read.
   */
  headerTokenHash(header: "capi-auth-token" | "node-token", signal: AbortSignal): Promise<Uint8Array | undefined>;

  clusterStatus(signal: AbortSignal): Promise<ClusterStatus>;
  /** What was last observed of the features. */
  featureStates(signal: AbortSignal): Promise<FeatureStates>;
  localNode(signal: AbortSignal): Promise<LocalNodeStatus>;
  /** What this node measured in the last day. */
  nodeHistory(): NodeHistory;
  nodeVersions(signal: AbortSignal): Promise<NodeVersions>;
  /** Connects to unreachable peers once more to report the reason. */
  mesh(signal: AbortSignal): Promise<MeshStatus>;
  /** Also asks the connected nodes. */
  meshLinks(signal: AbortSignal): Promise<MeshLinks>;
  /**
   * The configuration is not validated yet. Throws or rejects with an AppError; the kind "already-initialised" has an
   * answer of its own.
   */
  bootstrap(order: BootstrapOrder, options: { readonly requestId: string }): OperationRun<NodeStatus>;
  /** Kind "already-initialised": the node is already a member of a cluster. */
  join(order: JoinOrder, options: { readonly requestId: string }): OperationRun<Empty>;
  /** The members that this node sees as dead. */
  deadMembers(): DeadMembersResponse;
  /** Removes another node or this one. Succeeds when the node is already removed. */
  removeNode(order: RemoveOrder, options: { readonly requestId: string }): OperationRun<Empty>;
  leave(order: LeaveOrder, options: { readonly requestId: string }): OperationRun<LeaveResponse>;
  /** Returns a kubeconfig as YAML. An empty `server` means this node's API server. */
  kubeconfig(server: string, signal: AbortSignal): Promise<string>;
  clusterConfig(signal: AbortSignal): Promise<GetClusterConfigResponse>;
  /** Kind "invalid": the change is not allowed, and nothing is changed. */
  configure(order: ConfigureOrder, options: RequestOptions): OperationRun<UpdateClusterConfigResponse>;
  setCapiAuthToken(token: string, signal: AbortSignal): Promise<void>;

  readonly authTokens: {
    /** Returns the same token for the same user and groups. */
    create(user: TokenUser, signal: AbortSignal): Promise<string>;
    /** Succeeds for an unknown token. */
    revoke(token: string, signal: AbortSignal): Promise<void>;
    check(token: string, signal: AbortSignal): Promise<TokenUser | undefined>;
  };

  readonly members: {
    list(signal: AbortSignal): Promise<ListMembersResponse>;
    /** Prepares the cluster for the join of a node, and returns what remains to be done. */
    prepare(request: PrepareRequest, caller: Caller, signal: AbortSignal): Promise<PrepareResponse>;
    /** Finds the ports that a firewall closes between this node and the node that proved this key. */
    checkPorts(request: CheckPortsRequest, caller: Caller, signal: AbortSignal): Promise<CheckPortsResponse>;
    /** Reserves a membership for the node that proved this key. */
    reserve(request: ReserveRequest, caller: Caller, signal: AbortSignal): Promise<ReserveResponse>;
    advance(request: AdvanceRequest, caller: Caller, signal: AbortSignal): Promise<void>;
    /** The ledger's record of the node that proved this key. */
    membership(caller: Caller, signal: AbortSignal): Promise<MembershipResponse>;
  };

  readonly joinTokens: {
    /** Returns the encoded token. Kind "conflict": the name belongs to a member. */
    create(order: TokenOrder, caller: Caller, signal: AbortSignal): Promise<string>;
    list(signal: AbortSignal): Promise<readonly JoinToken[]>;
    revoke(id: string, caller: Caller, signal: AbortSignal): Promise<void>;
  };

  readonly address: {
    setAddress(order: SetAddressOrder, options: RequestOptions): OperationRun<SetAddressResponse>;
  };

  /** Address changes of other members. */
  readonly moves: {
    /** Records the new address of the member that proved this key. */
    move(request: MoveMemberRequest, caller: Caller, signal: AbortSignal): Promise<MoveMemberResponse>;
    moved(request: MembersMovedRequest): Promise<void>;
  };

  readonly certificates: {
    /** Creates a request to a CA whose key the cluster does not have. */
    request(request: CertificateRequest): Promise<CertificateRequestResponse>;
    /** Signs certificates for the worker that proved this key. */
    signForWorker(request: RenewMemberRequest, caller: Caller): Promise<RenewMemberResponse>;
    /** Approves the requests of a worker's refresh. */
    approve(seed: bigint, signal: AbortSignal): Promise<void>;
    status(): Promise<CertificatesStatusResponse>;
    /** Metrics in the text format of Prometheus. */
    metrics(): Promise<string>;
    plan(request: RefreshCertificatesPlanRequest): RefreshCertificatesPlanResponse;
    /** Issues certificates of this node anew. */
    run(
      request: RefreshCertificatesRunRequest,
      options: RequestOptions & { readonly signal: AbortSignal },
    ): Promise<RefreshCertificatesRunResponse>;
    /** Replaces certificates of this node with supplied ones. */
    update(
      request: RefreshCertificatesUpdateRequest,
      options: { readonly caller: Caller; readonly signal: AbortSignal },
    ): Promise<void>;
  };

  /** Replacement of the cluster's CAs and of the key for service accounts. */
  readonly authorities: {
    state(signal: AbortSignal): Promise<AuthorityRotation>;
    /** Resolves when the change has begun. It continues by itself. Kind "conflict": not possible now. */
    rotate(
      request: RotateAuthoritiesRequest,
      options: { readonly caller: Caller; readonly signal: AbortSignal },
    ): Promise<AuthorityRotation>;
    /** Kind "forbidden": the caller is not a worker. */
    forWorker(request: MemberAuthoritiesRequest, caller: Caller, signal: AbortSignal): Promise<MemberAuthorities>;
  };

  readonly recovery: {
    epoch(): ClusterEpoch;
    copy(signal: AbortSignal): Promise<DatastoreCopy>;
    plan(signal: AbortSignal): Promise<RecoveryPlan>;
    /** Kind "conflict": the recovery is not advisable, or not on this node. */
    recover(order: RecoverOrder, options: RequestOptions): OperationRun<RecoverResponse>;
  };

  readonly migration: {
    report(signal: AbortSignal): Promise<DatastoreReport>;
    /** Metrics in the text format of Prometheus. */
    metrics(signal: AbortSignal): Promise<string>;
    /** Kind "conflict": preconditions are not met; the error lists all of them. */
    migrate(order: MigrateOrder, options: { readonly requestId: string }): OperationRun<MigrateResponse>;
  };

  readonly sealKey: {
    rotate(caller: Caller, signal: AbortSignal): Promise<SealKeyState>;
    /** Kind "forbidden": the caller is not a control plane. */
    keysFor(caller: Caller): Promise<SealKeysResponse>;
  };

  readonly snapshots: {
    /** Kind "conflict": the cluster already has a key. */
    createKey(request: SnapshotKeyRequest, signal: AbortSignal): Promise<SnapshotKeyResponse>;
    list(request: ListSnapshotsRequest, signal: AbortSignal): Promise<ListSnapshotsResponse>;
    save(order: SaveOrder, options: { readonly requestId: string }): OperationRun<Snapshot>;
    /** Downloads a snapshot from a store to this node, which need not be a member of a cluster. */
    fetch(order: FetchOrder, options: { readonly requestId: string }): OperationRun<Snapshot>;
    store(signal: AbortSignal): Promise<SnapshotStoreStatus>;
    /** Tests writing and reading before the store is saved. */
    setStore(request: SetSnapshotStoreRequest, signal: AbortSignal): Promise<void>;
    schedule(signal: AbortSignal): Promise<SnapshotScheduleStatus>;
    setSchedule(request: SnapshotScheduleRequest, signal: AbortSignal): Promise<void>;
    /** Describes the restore on this node; ignores `force`. */
    planRestore(order: RestoreOrder, signal: AbortSignal): Promise<RestorePlan>;
    restore(order: RestoreOrder, options: { readonly requestId: string }): OperationRun<RestoreResponse>;
  };

  /** Metrics of this process, in the text format of Prometheus. */
  daemonMetrics(): Promise<string>;
  readonly upgrade: {
    plan(signal: AbortSignal): Promise<UpgradePlan>;
    status(signal: AbortSignal): Promise<UpgradeStatus>;
    /** Resolves when the upgrade has begun. Kind "conflict": something is in the way, and nothing was changed. */
    apply(order: UpgradeOrder, options: RequestOptions): OperationRun<UpgradeStatus>;
    /** Kind "conflict": no upgrade is under way. */
    setPaused(paused: boolean, caller: Caller, signal: AbortSignal): Promise<UpgradeStatus>;
    abort(caller: Caller, signal: AbortSignal): Promise<UpgradeStatus>;
    /** Records the releases of the member that proved this key. */
    report(report: UpgradeReport, caller: Caller, signal: AbortSignal): Promise<UpgradeReportResponse>;
  };

  /** Container images from files, for all nodes. */
  readonly images: {
    list(signal: AbortSignal): Promise<ListImagesResponse>;
    /** Resolves when all nodes know of the archives. Kind "invalid": a file is refused, and nothing was changed. */
    import(order: ImportOrder, options: { readonly requestId: string }): OperationRun<ImportImagesResponse>;
    remove(id: string, signal: AbortSignal): Promise<void>;
    /** Returns the path of an archive on this node. */
    file(id: string): Promise<string>;
    /** Records how far the member that proved this key is. */
    report(report: ImagesReport, caller: Caller, signal: AbortSignal): Promise<ImagesReportResponse>;
  };

  /** The newest entries of this node's audit log, the newest first. */
  audit(limit: number): readonly AuditEntry[];

  /** Tokens of `k8s add-node`, as in MicroK8s. */
  readonly invitations: {
    create(request: InvitationRequest, caller: Caller, signal: AbortSignal): Promise<InvitationResponse>;
    /** Makes all of them invalid and closes their port. */
    revoke(caller: Caller, signal: AbortSignal): Promise<void>;
  };

  /** The switch of the agent API. */
  readonly agentApi: {
    status(): AgentApiStatus;
    set(order: AgentApiOrder, caller: Caller, signal: AbortSignal): Promise<AgentApiStatus>;
    /** Issues a client's certificate. */
    credentials(request: AgentCredentialsRequest, caller: Caller): Promise<AgentCredentials>;
    /** Makes the certificates of all clients invalid. */
    revoke(caller: Caller, signal: AbortSignal): Promise<void>;
  };

  /** The snap that contains k8sd. */
  readonly snap: {
    /** Starts a refresh, which restarts k8sd, and returns the ID of snapd's change. */
    refresh(target: SnapTarget, signal: AbortSignal): Promise<string>;
    status(changeId: string, signal: AbortSignal): Promise<SnapRefreshStatusResponse>;
  };

  readonly operations: {
    list(): readonly OperationStatus[];
    get(id: string): GetOperationResponse | undefined;
    /** The running operation, or a replay of a finished one. */
    follow(id: string): OperationRun<unknown> | undefined;
    /** Returns false when the operation has ended or passed its point of no return. */
    cancel(id: string): boolean;
  };
}
