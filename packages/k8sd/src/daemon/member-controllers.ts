import type { SealKeyState, UpgradeReportResponse } from "@k8sd/api-types";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { datastoreKind } from "../core/components/datastore-kind.ts";
import { isEncrypted } from "../core/config/encryption.ts";
import { tunnelPort } from "../core/config/tunnel-port.ts";
import { bootedAt } from "../core/host/processes.ts";
import { createKubeClient } from "../core/kube/kube-client.ts";
import { readKubeconfig } from "../core/kube/kubeconfig.ts";
import { createLedger } from "../core/ledger/ledger.ts";
import { createUpgradeRecords } from "../core/ledger/upgrade-records.ts";
import { contactOf } from "../core/mesh/contact.ts";
import { afterApiServer } from "../core/node/after-api-server.ts";
import type { KnownConfig } from "../core/node/cluster-config.ts";
import { type Connections, connectDatastore, datastoreOptions } from "../core/node/connections.ts";
import type { NodeContext } from "../core/node/context.ts";
import type { LocalNode } from "../core/node/record.ts";
import type { Reconciler } from "../core/operations/controller.ts";
import { connectToControlPlane } from "../core/peers/any-control-plane.ts";
import type { PeerClient } from "../core/peers/client.ts";
import type { Roster } from "../core/peers/roster.ts";
import type { MemberMesh } from "../core/peers/run-mesh.ts";
import { createOwnAddress, createOwnRecord } from "../subsystems/address/update-own-record.ts";
import { createAuthorization } from "../subsystems/auth/authorized-members.ts";
import {
  createSnapshotsReconciler,
  type SnapshotsReconcilerDeps,
} from "../subsystems/backup/save-scheduled-snapshots.ts";
import { createAuthorityFollower } from "../subsystems/certificates/rotate-ca/controller.ts";
import { createSealKeyFollower } from "../subsystems/certificates/rotate-seal-key/controller.ts";
import { createRequestSigner } from "../subsystems/certificates/sign-requests.ts";
import { createClusterConfigMap } from "../subsystems/configuration/cluster-config-map.ts";
import { createNodeLabels } from "../subsystems/configuration/node-labels.ts";
import { createOwnLabels } from "../subsystems/configuration/own-labels.ts";
import { createDatastoreUpkeep } from "../subsystems/datastore/datastore-upkeep.ts";
import { createDiskWatch } from "../subsystems/datastore/watch-disk.ts";
import { keepsFeatures } from "../subsystems/features/keeps-features.ts";
import { createFeatures } from "../subsystems/features/run-features.ts";
import { createImageFollower } from "../subsystems/images/follow-image-archives.ts";
import type { createImages } from "../subsystems/images/images.ts";
import type { FailedImports } from "../subsystems/images/import-images.ts";
import { createImageKeeper } from "../subsystems/images/repeat-image-import.ts";
import { createApiServers } from "../subsystems/membership/api-server-endpoints.ts";
import { createMembershipCheck } from "../subsystems/membership/check-own-membership.ts";
import { createLedgerFollower, createMembersPoll } from "../subsystems/membership/follow-members.ts";
import type { CleanUpMember } from "../subsystems/membership/remove/clean-up-member.ts";
import { createLeaving } from "../subsystems/membership/remove/finish-removals.ts";
import type { DeadNodes } from "../subsystems/membership/remove/remove-dead-nodes.ts";
import { createJoinTokensSweep } from "../subsystems/membership/tokens/sweep-join-tokens.ts";
import { createPodFirewall } from "../subsystems/network/firewall/pod-firewall.ts";
import { createNetworkPolicies } from "../subsystems/network/policies/network-policies.ts";
import { createPodNetworkCheck } from "../subsystems/network/probe/check.ts";
import { createOtherPodProbes } from "../subsystems/network/probe/other-nodes.ts";
import { createPodEncryption } from "../subsystems/network/routing/pod-encryption.ts";
import { createPodForwarding } from "../subsystems/network/routing/pod-forwarding.ts";
import { createRoutes, readKernelRoutes } from "../subsystems/network/routing/pod-routes.ts";
import { createServiceRoutes } from "../subsystems/network/routing/service-routes.ts";
import { createTunnelFirewall } from "../subsystems/network/routing/tunnel-firewall.ts";
import { encryptionPossible, findWireguardObstacle } from "../subsystems/network/routing/wireguard.ts";
import { createCheckpointCleaner } from "../subsystems/repair/kubelet-checkpoints.ts";
import { createLeaderLeases } from "../subsystems/repair/release-leader-leases.ts";
import { createRuntimeSocket } from "../subsystems/repair/runtime-socket.ts";
import { createNodeState } from "../subsystems/status/publish-node-state.ts";
import { createSampler } from "../subsystems/status/record-samples.ts";
import { createClusterCheck } from "../subsystems/status/report-unready-nodes.ts";
import type { Samples } from "../subsystems/status/samples.ts";
import { createClockWatch } from "../subsystems/status/watch-clock.ts";
import { createPortWatch } from "../subsystems/status/watch-ports.ts";
import { createReleaseCheck } from "../subsystems/upgrade/checks/check-release.ts";
import { createReleases } from "../subsystems/upgrade/checks/releases.ts";
import { createRefreshHold } from "../subsystems/upgrade/hold-refresh.ts";
import { createUpgradeLeader } from "../subsystems/upgrade/lead-upgrade.ts";
import { createUpgradeTurn } from "../subsystems/upgrade/take-upgrade-turn.ts";
import type { createUpgrade } from "../subsystems/upgrade/upgrade.ts";
import { createUpgradeObject } from "../subsystems/upgrade/upgrade-object.ts";

export interface ControllerDeps extends NodeContext {
  readonly roster: Roster;
  readonly mesh: MemberMesh;
  readonly config: KnownConfig;
  /** Addresses of other control planes whose etcd has the same data. */
  readonly peers: () => readonly string[];
  readonly removal: {
    readonly cleanUp: CleanUpMember;
    readonly orphans: Reconciler;
    readonly link: () => Promise<PeerClient | undefined>;
    readonly wasRemoved: () => Promise<void>;
  };
  readonly deadNodes: DeadNodes;
  readonly samples: Pick<Samples, "add">;
  readonly snapshots: SnapshotsReconcilerDeps["snapshots"];
  readonly sealKey: { readonly follow: (signal: AbortSignal) => Promise<SealKeyState> };
  readonly authorities: {
    readonly onControlPlane: (signal: AbortSignal) => Promise<boolean>;
    readonly onWorker: (signal: AbortSignal) => Promise<boolean>;
  };
  readonly sweepJoinTokens: (signal: AbortSignal) => Promise<unknown>;
  readonly upgrade: Pick<ReturnType<typeof createUpgrade>, "candidates" | "report">;
  readonly images: Pick<ReturnType<typeof createImages>, "report">;
  /** Why this node is not ready; "" when it is. */
  readonly unready: (signal: AbortSignal) => Promise<string>;
}

/** How soon a node knows of new images. A worker asks a control plane. */
const imagesMs = { worker: 10_000, "control-plane": 5_000 };

/** The controllers that run on a member, by its role. */
export function createMemberControllers(
  input: LocalNode,
  connections: Connections,
  deps: ControllerDeps,
): readonly Reconciler[] {
  const { host, log, roster, mesh } = deps;

  const controlPlaneReconcilers = (): readonly Reconciler[] => [
    createLedgerFollower(input, {
      roster,
      datastore: connections.datastore,
      config: deps.config,
      seen: mesh.publish,
    }),
    createJoinTokensSweep({ sweep: deps.sweepJoinTokens }),
    createSealKeyFollower(deps.sealKey),
    createLeaving(input.nodeId, {
      connections,
      members: roster.members,
      cleanUp: deps.removal.cleanUp,
      now: deps.now,
    }),
    deps.removal.orphans,
    deps.deadNodes.reconciler(input.nodeId),
    createSnapshotsReconciler(input.nodeId, {
      snapshots: deps.snapshots,
      members: roster.members,
      log: log.child({ module: "snapshot" }),
      now: deps.now,
    }),
    createUpgradeLeader({
      datastore: connections.datastore,
      kube: input.kubernetes ? connections.kube : undefined,
      members: deps.upgrade.candidates,
      notices: deps.notices,
      log: log.child({ module: "upgrade" }),
    }),
    createOwnAddress(input, { connect: (spec) => connectDatastore(spec), peers: deps.peers }),
    createOwnRecord(input.nodeId, {
      datastore: connections.datastore,
      versions: deps.versions,
      meshPeer: deps.nodeKey.meshPeer,
    }),
    ...(datastoreKind(input.spec.datastore) === "external"
      ? []
      : [
          createDatastoreUpkeep({
            connect: () => datastoreOptions(input.spec),
            datastore: connections.datastore,
            log: log.child({ module: "datastore" }),
            now: deps.now,
          }),
          createDiskWatch(input.spec.datastore.engine === "etcd" ? host.paths.etcd : host.paths.datastore, deps),
        ]),
    ...(input.kubernetes ? [createAuthorization(input, { members: roster.members })] : []),
  ];

  /** The work of a control plane in Kubernetes. */
  const clusterReconcilers = (): readonly Reconciler[] => [
    createNodeLabels(() => deps.member().node.spec, {
      kube: connections.kube,
      members: roster.members,
      ledger: async () => createLedger(await connections.datastore()),
    }),
    createLeaderLeases(input.nodeId, {
      kube: connections.kube,
      members: roster.members,
      bootedAt: () => bootedAt(deps.now()),
    }),
    createClusterConfigMap({ ...deps, ...connections }),
    createFeatures({
      ...{ config: deps.config, now: deps.now, log: log.child({ module: "features" }) },
      ...{ datastore: connections.datastore, kube: connections.kube, manifests: host.paths.manifests },
      isTurn: async (signal) => {
        const upgrade = await createUpgradeRecords(await connections.datastore()).read(signal);
        return upgrade === undefined || keepsFeatures(upgrade, input.nodeId, isAlive);
      },
    }),
    createUpgradeObject({ ...deps, ...connections }),
    createRequestSigner({ ...deps, ...connections, node: () => deps.member().node, members: roster.members }),
    createClusterCheck({ name: input.spec.name, notices: deps.notices, kube: connections.kube }),
  ];

  const workerReconcilers = (): readonly Reconciler[] => [
    createMembersPoll(input, {
      roster,
      mesh,
      config: deps.config,
      nodeKey: deps.nodeKey,
      now: deps.now,
    }),
    ...(input.kubernetes ? [createApiServers(input, { roster, mesh })] : []),
  ];

  const isAlive = (id: string): boolean => mesh.liveness()?.get(id)?.state === "alive";

  /** The API server as one of the node's programs. */
  const kubeAs = (program: "kubelet" | "proxy") => async () => {
    const path = host.paths.kubeconfig[program];
    const content = await readKubeconfig(path);
    if (content === undefined)
      throw new AppError("unavailable", `cannot connect to Kubernetes: ${path} or its certificate is missing`);
    return createKubeClient(content);
  };

  /** What this node and its Pods tell of themselves. */
  function selfReconcilers({ nodeId, spec: { name, paths, role, network } }: LocalNode): readonly Reconciler[] {
    let probe: readonly string[] = [];
    const hasPodNetwork = network.nodePodCidrs.length > 0;
    const nodeState = createNodeState({
      name,
      tellsReadiness: role === "worker",
      notices: deps.notices,
      probe: () => probe,
      encryption: async (signal) =>
        hasPodNetwork ? ((await findWireguardObstacle(host, signal)) ?? encryptionPossible) : "",
      kube: kubeAs("kubelet"),
    });
    const others = createOtherPodProbes(nodeId, {
      members: roster.members,
      isAlive,
      kube: kubeAs("proxy"),
    });
    const publish = (addresses: readonly string[]): void => {
      probe = addresses;
    };
    const check = createPodNetworkCheck(() => deps.member().node.spec, { ...deps, others, publish });
    return [
      createOwnLabels({ name, paths, kube: kubeAs("kubelet"), versions: deps.versions }),
      nodeState,
      ...(hasPodNetwork ? [check] : []),
    ];
  }

  const ask = async (): Promise<PeerClient> => {
    const link = await deps.removal.link();
    if (link !== undefined) return link;
    throw new AppError("unavailable", "cannot ask the cluster: no other control plane is known");
  };

  const imageReconcilers = (role: LocalNode["spec"]["role"]): readonly Reconciler[] => {
    const failed: FailedImports = new Map();
    const follower = createImageFollower({
      ...{ host, notices: deps.notices, failed, idleMs: imagesMs[role] },
      report: async (report, signal) =>
        role === "worker"
          ? (await ask()).ask("reportImages", report, signal)
          : deps.images.report(report, { key: deps.nodeKey.fingerprint }, signal),
      fetch: async (id, from, signal) => (await ask()).archive(id, from, signal),
      isBusy: () => deps.journal.unfinished().length > 0,
    });
    return [createImageKeeper(() => deps.member().node, deps, failed), follower];
  };

  const upgradeTurn = ({ kubernetes, spec: { role } }: LocalNode): Reconciler => {
    /** A control plane of an earlier version has no such endpoint. */
    const fromEarlierVersion = (error: unknown): UpgradeReportResponse => {
      if (isKind(error, "not-found")) return { active: false };
      throw error;
    };
    const cluster = kubernetes && role === "control-plane" ? connections : undefined;
    const { kube, datastore } = cluster ?? {};
    const findProblems = createReleaseCheck({ run: host.run, kube, datastore, now: deps.now });
    return createUpgradeTurn({
      releases: createReleases(host),
      findProblems: (release, signal) => findProblems(deps.member().node, release, signal),
      unready: deps.unready,
      report: async (report, signal) =>
        role === "worker"
          ? (await ask()).ask("reportRelease", report, signal).catch(fromEarlierVersion)
          : deps.upgrade.report(report, { key: deps.nodeKey.fingerprint }, signal),
      isBusy: () => deps.journal.unfinished().length > 0,
    });
  };

  const networkReconcilers = (): readonly Reconciler[] => {
    const node = (): LocalNode => deps.member().node;
    const always = [createPodForwarding(node, deps), createServiceRoutes(() => node().spec, host)];
    if (input.spec.network.nodePodCidrs.length === 0) return always;
    const tunnels = { members: roster.members, tunnelPort: () => tunnelPort(deps.config.current()?.config) };
    const encryption = createPodEncryption(input.nodeId, {
      ...{ host, notices: deps.notices, nodeKey: deps.nodeKey.privateKey },
      spec: () => node().spec,
      isWanted: () => isEncrypted(deps.config.current()?.config ?? node().config),
    });
    return [
      ...always,
      createRoutes(input.nodeId, { run: host.run, ...tunnels, encryption, kernelRoutes: readKernelRoutes }),
      createTunnelFirewall({ host, ...tunnels }),
      createPodFirewall(() => node().spec, host),
      createNetworkPolicies(() => node().spec, { ...deps, kube: kubeAs("proxy") }),
    ];
  };

  function kubernetesReconcilers(): readonly Reconciler[] {
    const { paths, role } = input.spec;
    const probe = async (signal: AbortSignal) => (await connections.kube()).raw("/readyz", { signal });
    return [
      createRuntimeSocket({ paths, services: host.services, log }),
      createCheckpointCleaner(paths.kubeletRoot, log),
      ...imageReconcilers(role),
      ...networkReconcilers(),
      ...(role === "worker"
        ? selfReconcilers(input)
        : afterApiServer([...selfReconcilers(input), ...clusterReconcilers()], probe)),
    ];
  }

  return [
    createMembershipCheck(() => deps.member().node, {
      members: roster.members,
      notices: deps.notices,
      link: deps.removal.link,
      removed: deps.removal.wasRemoved,
    }),
    createAuthorityFollower(input.spec.role, deps.authorities),
    createPortWatch(deps.member, {
      members: roster.members,
      notices: deps.notices,
      contact: (id) => contactOf(mesh.liveness()?.get(id), deps.now()),
      ask: async (address, signal) => {
        const link = { nodeKey: deps.nodeKey, clusterCert: host.paths.clusterCert };
        return (await connectToControlPlane([address], deps.member().node, link)).ask("checkPorts", {}, signal);
      },
    }),
    createClockWatch({ liveness: mesh.liveness, notices: deps.notices }),
    upgradeTurn(input),
    createSampler({
      samples: deps.samples,
      name: input.spec.name,
      directory: host.paths.state,
      datastore: input.spec.role === "worker" ? undefined : connections.datastore,
      kube: input.kubernetes ? kubeAs("kubelet") : undefined,
      members: roster.members,
      liveness: mesh.liveness,
    }),
    ...(host.snapPackage === undefined
      ? []
      : [createRefreshHold(host.snapPackage, { members: roster.members, log: log.child({ module: "snap" }) })]),
    ...(input.spec.role === "worker" ? workerReconcilers() : controlPlaneReconcilers()),
    ...(input.kubernetes ? kubernetesReconcilers() : []),
  ];
}
