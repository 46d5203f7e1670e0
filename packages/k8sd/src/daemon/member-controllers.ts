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
import type { Controller } from "../core/operations/controller.ts";
import { connectToControlPlane } from "../core/peers/any-control-plane.ts";
import type { PeerClient } from "../core/peers/client.ts";
import type { Roster } from "../core/peers/roster.ts";
import type { MemberMesh } from "../core/peers/run-mesh.ts";
import { reportOwnAddress } from "../subsystems/address/report-own-address.ts";
import { updateOwnRecord } from "../subsystems/address/update-own-record.ts";
import { authorizeMembers } from "../subsystems/auth/authorize-members.ts";
import { type ScheduledSnapshotsDeps, saveScheduledSnapshots } from "../subsystems/backup/save-scheduled-snapshots.ts";
import { followCaRotation } from "../subsystems/certificates/rotate-ca/follow-ca-rotation.ts";
import { followSealKey } from "../subsystems/certificates/rotate-seal-key/follow-seal-key.ts";
import { signRequests } from "../subsystems/certificates/sign-requests.ts";
import { labelNodes } from "../subsystems/configuration/label-nodes.ts";
import { labelOwnNode } from "../subsystems/configuration/label-own-node.ts";
import { publishConfigMap } from "../subsystems/configuration/publish-config-map.ts";
import { defragmentDatastore } from "../subsystems/datastore/defragment-datastore.ts";
import { watchDisk } from "../subsystems/datastore/watch-disk.ts";
import { keepsFeatures } from "../subsystems/features/keeps-features.ts";
import { runFeatures } from "../subsystems/features/run-features.ts";
import type { createImagesApi } from "../subsystems/images/api.ts";
import { followImageArchives } from "../subsystems/images/follow-image-archives.ts";
import type { FailedImports } from "../subsystems/images/import-images.ts";
import { repeatImageImport } from "../subsystems/images/repeat-image-import.ts";
import { checkOwnMembership } from "../subsystems/membership/check-own-membership.ts";
import { followApiServers } from "../subsystems/membership/follow-api-servers.ts";
import { followLedger } from "../subsystems/membership/follow-ledger.ts";
import { pollMembers } from "../subsystems/membership/poll-members.ts";
import type { CleanUpMember } from "../subsystems/membership/remove/clean-up-member.ts";
import { finishRemovals } from "../subsystems/membership/remove/finish-removals.ts";
import type { DeadNodes } from "../subsystems/membership/remove/remove-dead-nodes.ts";
import { sweepJoinTokens } from "../subsystems/membership/tokens/sweep-join-tokens.ts";
import { applyPodFirewall } from "../subsystems/network/firewall/apply-pod-firewall.ts";
import { enforcePolicies } from "../subsystems/network/policies/enforce-policies.ts";
import { checkPodNetwork } from "../subsystems/network/probe/check-pod-network.ts";
import { createOtherPodProbes } from "../subsystems/network/probe/other-nodes.ts";
import { enableForwarding } from "../subsystems/network/routing/enable-forwarding.ts";
import { filterTunnels } from "../subsystems/network/routing/filter-tunnels.ts";
import { createPodEncryption } from "../subsystems/network/routing/pod-encryption.ts";
import { readKernelRoutes, routePods } from "../subsystems/network/routing/route-pods.ts";
import { routeServices } from "../subsystems/network/routing/route-services.ts";
import { encryptionPossible, findWireguardObstacle } from "../subsystems/network/routing/wireguard.ts";
import { releaseLeaderLeases } from "../subsystems/repair/release-leader-leases.ts";
import { repairKubeletCheckpoints } from "../subsystems/repair/repair-kubelet-checkpoints.ts";
import { repairRuntimeSocket } from "../subsystems/repair/repair-runtime-socket.ts";
import { publishNodeState } from "../subsystems/status/publish-node-state.ts";
import { recordSamples } from "../subsystems/status/record-samples.ts";
import { reportUnreadyNodes } from "../subsystems/status/report-unready-nodes.ts";
import type { Samples } from "../subsystems/status/samples.ts";
import { watchClock } from "../subsystems/status/watch-clock.ts";
import { watchPorts } from "../subsystems/status/watch-ports.ts";
import type { createUpgradeApi } from "../subsystems/upgrade/api.ts";
import { createReleaseCheck } from "../subsystems/upgrade/checks/check-release.ts";
import { createReleases } from "../subsystems/upgrade/checks/releases.ts";
import { holdRefresh } from "../subsystems/upgrade/hold-refresh.ts";
import { leadUpgrade } from "../subsystems/upgrade/lead-upgrade.ts";
import { publishUpgradeObject } from "../subsystems/upgrade/publish-upgrade-object.ts";
import { upgradeOwnNode } from "../subsystems/upgrade/upgrade-own-node.ts";

export interface ControllerDeps extends NodeContext {
  readonly roster: Roster;
  readonly mesh: MemberMesh;
  readonly config: KnownConfig;
  /** Addresses of other control planes whose etcd has the same data. */
  readonly peers: () => readonly string[];
  readonly removal: {
    readonly cleanUp: CleanUpMember;
    readonly orphans: Controller;
    readonly link: () => Promise<PeerClient | undefined>;
    readonly wasRemoved: () => Promise<void>;
  };
  readonly deadNodes: DeadNodes;
  readonly samples: Pick<Samples, "add">;
  readonly snapshots: ScheduledSnapshotsDeps["snapshots"];
  readonly sealKey: { readonly follow: (signal: AbortSignal) => Promise<SealKeyState> };
  readonly authorities: {
    readonly onControlPlane: (signal: AbortSignal) => Promise<boolean>;
    readonly onWorker: (signal: AbortSignal) => Promise<boolean>;
  };
  readonly sweepJoinTokens: (signal: AbortSignal) => Promise<unknown>;
  readonly upgrade: Pick<ReturnType<typeof createUpgradeApi>, "candidates" | "report">;
  readonly images: Pick<ReturnType<typeof createImagesApi>, "report">;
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
): readonly Controller[] {
  const { host, log, roster, mesh } = deps;

  const controlPlaneControllers = (): readonly Controller[] => [
    followLedger(input, {
      roster,
      datastore: connections.datastore,
      config: deps.config,
      seen: mesh.publish,
    }),
    sweepJoinTokens({ sweep: deps.sweepJoinTokens }),
    followSealKey(deps.sealKey),
    finishRemovals(input.nodeId, {
      connections,
      members: roster.members,
      cleanUp: deps.removal.cleanUp,
      now: deps.now,
    }),
    deps.removal.orphans,
    deps.deadNodes.controller(input.nodeId),
    saveScheduledSnapshots(input.nodeId, {
      snapshots: deps.snapshots,
      members: roster.members,
      log: log.child({ module: "snapshot" }),
      now: deps.now,
    }),
    leadUpgrade({
      datastore: connections.datastore,
      kube: input.kubernetes ? connections.kube : undefined,
      members: deps.upgrade.candidates,
      notices: deps.notices,
      log: log.child({ module: "upgrade" }),
    }),
    reportOwnAddress(input, { connect: (spec) => connectDatastore(spec), peers: deps.peers }),
    updateOwnRecord(input.nodeId, {
      datastore: connections.datastore,
      versions: deps.versions,
      meshPeer: deps.nodeKey.meshPeer,
    }),
    ...(datastoreKind(input.spec.datastore) === "external"
      ? []
      : [
          defragmentDatastore({
            connect: () => datastoreOptions(input.spec),
            datastore: connections.datastore,
            log: log.child({ module: "datastore" }),
            now: deps.now,
          }),
          watchDisk(input.spec.datastore.engine === "etcd" ? host.paths.etcd : host.paths.datastore, deps),
        ]),
    ...(input.kubernetes ? [authorizeMembers(input, { members: roster.members })] : []),
  ];

  /** The work of a control plane in Kubernetes. */
  const clusterControllers = (): readonly Controller[] => [
    labelNodes(() => deps.member().node.spec, {
      kube: connections.kube,
      members: roster.members,
      ledger: async () => createLedger(await connections.datastore()),
    }),
    releaseLeaderLeases(input.nodeId, {
      kube: connections.kube,
      members: roster.members,
      bootedAt: () => bootedAt(deps.now()),
    }),
    publishConfigMap({ ...deps, ...connections }),
    runFeatures({
      ...{ config: deps.config, now: deps.now, log: log.child({ module: "features" }) },
      ...{ datastore: connections.datastore, kube: connections.kube, manifests: host.paths.manifests },
      isTurn: async (signal) => {
        const upgrade = await createUpgradeRecords(await connections.datastore()).read(signal);
        return upgrade === undefined || keepsFeatures(upgrade, input.nodeId, isAlive);
      },
    }),
    publishUpgradeObject({ ...deps, ...connections }),
    signRequests({ ...deps, ...connections, node: () => deps.member().node, members: roster.members }),
    reportUnreadyNodes({ name: input.spec.name, notices: deps.notices, kube: connections.kube }),
  ];

  const workerControllers = (): readonly Controller[] => [
    pollMembers(input, {
      roster,
      mesh,
      config: deps.config,
      nodeKey: deps.nodeKey,
      now: deps.now,
    }),
    ...(input.kubernetes ? [followApiServers(input, { roster, mesh })] : []),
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
  function selfControllers({ nodeId, spec: { name, paths, role, network } }: LocalNode): readonly Controller[] {
    let probe: readonly string[] = [];
    const hasPodNetwork = network.nodePodCidrs.length > 0;
    const nodeState = publishNodeState({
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
    const check = checkPodNetwork(() => deps.member().node.spec, { ...deps, others, publish });
    return [
      labelOwnNode({ name, paths, kube: kubeAs("kubelet"), versions: deps.versions }),
      nodeState,
      ...(hasPodNetwork ? [check] : []),
    ];
  }

  const ask = async (): Promise<PeerClient> => {
    const link = await deps.removal.link();
    if (link !== undefined) return link;
    throw new AppError("unavailable", "cannot ask the cluster: no other control plane is known");
  };

  const imageControllers = (role: LocalNode["spec"]["role"]): readonly Controller[] => {
    const failed: FailedImports = new Map();
    const follower = followImageArchives({
      ...{ host, notices: deps.notices, failed, idleMs: imagesMs[role] },
      report: async (report, signal) =>
        role === "worker"
          ? (await ask()).ask("reportImages", report, signal)
          : deps.images.report(report, { key: deps.nodeKey.fingerprint }, signal),
      fetch: async (id, from, signal) => (await ask()).archive(id, from, signal),
      isBusy: () => deps.journal.unfinished().length > 0,
    });
    return [repeatImageImport(() => deps.member().node, deps, failed), follower];
  };

  const upgradeTurn = ({ kubernetes, spec: { role } }: LocalNode): Controller => {
    /** A control plane of an earlier version has no such endpoint. */
    const fromEarlierVersion = (error: unknown): UpgradeReportResponse => {
      if (isKind(error, "not-found")) return { active: false };
      throw error;
    };
    const cluster = kubernetes && role === "control-plane" ? connections : undefined;
    const { kube, datastore } = cluster ?? {};
    const findProblems = createReleaseCheck({ run: host.run, kube, datastore, now: deps.now });
    return upgradeOwnNode({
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

  const networkControllers = (): readonly Controller[] => {
    const node = (): LocalNode => deps.member().node;
    const always = [enableForwarding(node, deps), routeServices(() => node().spec, host)];
    if (input.spec.network.nodePodCidrs.length === 0) return always;
    const tunnels = { members: roster.members, tunnelPort: () => tunnelPort(deps.config.current()?.config) };
    const encryption = createPodEncryption(input.nodeId, {
      ...{ host, notices: deps.notices, nodeKey: deps.nodeKey.privateKey },
      spec: () => node().spec,
      isWanted: () => isEncrypted(deps.config.current()?.config ?? node().config),
    });
    return [
      ...always,
      routePods(input.nodeId, { run: host.run, ...tunnels, encryption, kernelRoutes: readKernelRoutes }),
      filterTunnels({ host, ...tunnels }),
      applyPodFirewall(() => node().spec, host),
      enforcePolicies(() => node().spec, { ...deps, kube: kubeAs("proxy") }),
    ];
  };

  function kubernetesControllers(): readonly Controller[] {
    const { paths, role } = input.spec;
    const probe = async (signal: AbortSignal) => (await connections.kube()).raw("/readyz", { signal });
    return [
      repairRuntimeSocket({ paths, services: host.services, log }),
      repairKubeletCheckpoints(paths.kubeletRoot, log),
      ...imageControllers(role),
      ...networkControllers(),
      ...(role === "worker"
        ? selfControllers(input)
        : afterApiServer([...selfControllers(input), ...clusterControllers()], probe)),
    ];
  }

  return [
    checkOwnMembership(() => deps.member().node, {
      members: roster.members,
      notices: deps.notices,
      link: deps.removal.link,
      removed: deps.removal.wasRemoved,
    }),
    followCaRotation(input.spec.role, deps.authorities),
    watchPorts(deps.member, {
      members: roster.members,
      notices: deps.notices,
      contact: (id) => contactOf(mesh.liveness()?.get(id), deps.now()),
      ask: async (address, signal) => {
        const link = { nodeKey: deps.nodeKey, clusterCert: host.paths.clusterCert };
        return (await connectToControlPlane([address], deps.member().node, link)).ask("checkPorts", {}, signal);
      },
    }),
    watchClock({ liveness: mesh.liveness, notices: deps.notices }),
    upgradeTurn(input),
    recordSamples({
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
      : [holdRefresh(host.snapPackage, { members: roster.members, log: log.child({ module: "snap" }) })]),
    ...(input.spec.role === "worker" ? workerControllers() : controlPlaneControllers()),
    ...(input.kubernetes ? kubernetesControllers() : []),
  ];
}
