import { rm } from "node:fs/promises";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { systemClock } from "@k8sd/lib/clock.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { sleep, untilAborted, withDeadline } from "@k8sd/lib/wait.ts";
import { ensureDirectory, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import { inspectMachine } from "../core/components/inspect-machine.ts";
import { createHost } from "../core/host/create-host.ts";
import { processStartedAt } from "../core/host/processes.ts";
import { createProgramVersions } from "../core/host/program-versions.ts";
import type { Shutdown } from "../core/host/supervisor/plan.ts";
import { socketGroupId } from "../core/host/users.ts";
import { createHttpApp } from "../core/http/app.ts";
import { listenUnix } from "../core/http/listeners.ts";
import { createRequestMetrics } from "../core/http/request-metrics.ts";
import { contactOf } from "../core/mesh/contact.ts";
import { createPeerCache, createReplicaStore, forgetMesh } from "../core/mesh/node-db-stores.ts";
import { createKnownConfig } from "../core/node/cluster-config.ts";
import { connectDatastore } from "../core/node/connections.ts";
import type { NodeContext } from "../core/node/context.ts";
import { createNodeKey, loadNodeKey } from "../core/node/key.ts";
import { deleteClonedKeys } from "../core/node/machine-id.ts";
import { createNotices } from "../core/node/notices.ts";
import type { LocalNode } from "../core/node/record.ts";
import { nodeFacts } from "../core/node/spec.ts";
import { stopCopy } from "../core/node/stop-cloned-machine.ts";
import { storedNode } from "../core/node/stored-node.ts";
import { createAudit } from "../core/node-db/audit.ts";
import { createIdentityStore } from "../core/node-db/identity.ts";
import { createJournal } from "../core/node-db/journal.ts";
import { openNodeDb } from "../core/node-db/node-db.ts";
import { createRosterStore } from "../core/node-db/roster-store.ts";
import { type Controller, runController } from "../core/operations/controller.ts";
import { createFaultPoints } from "../core/operations/fault-points.ts";
import type { OperationKind } from "../core/operations/plan.ts";
import { createRunner } from "../core/operations/runner.ts";
import { createControlPlanePeers } from "../core/peers/control-planes.ts";
import { findOriginal } from "../core/peers/find-original.ts";
import { meshRecordsVersion } from "../core/peers/mesh-records.ts";
import { meshLinks, meshStatus } from "../core/peers/mesh-status.ts";
import { createRoster, type KnownMember } from "../core/peers/roster.ts";
import { createMemberMesh } from "../core/peers/run-mesh.ts";
import { generateKey, privateKeyPem } from "../core/pki/keys.ts";
import { createSealFile } from "../core/secrets/seal.ts";
import { version } from "../core/version.ts";
import { followAddress } from "../subsystems/address/follow-address.ts";
import { createAgentApiStore } from "../subsystems/agent-api/store.ts";
import { createAgentSwitch } from "../subsystems/agent-api/switch.ts";
import { renewCertificates } from "../subsystems/certificates/renew-certificates.ts";
import { applyConfig } from "../subsystems/configuration/apply/apply-config.ts";
import { createInvitations } from "../subsystems/membership/add-node/invitations.ts";
import { createInvitationStore } from "../subsystems/membership/add-node/store.ts";
import { originalOfLeave } from "../subsystems/membership/leave/plan.ts";
import { createDeadWatch } from "../subsystems/membership/remove/find-dead-nodes.ts";
import { createDeadNodes } from "../subsystems/membership/remove/remove-dead-nodes.ts";
import { followNameServers } from "../subsystems/network/follow-name-servers.ts";
import { followEpoch } from "../subsystems/recovery/follow-epoch.ts";
import { daemonMetrics } from "../subsystems/status/daemon-metrics.ts";
import { nodeHistory } from "../subsystems/status/history.ts";
import { createSamples } from "../subsystems/status/samples.ts";
import { unreadyReason } from "../subsystems/status/unready-reason.ts";
import { createDaemonApi } from "./create-daemon-api.ts";
import { createRemoval } from "./create-removal.ts";
import type { DatabaseStatus, Domain } from "./daemon-api.ts";
import { createMemberRuntime } from "./member-runtime.ts";
import type { DaemonOptions } from "./options.ts";
import { registerOperations } from "./register-operations.ts";
import { routes } from "./subsystems.ts";

/**
 * Time for an interrupted operation before the daemon reports that it is started. Afterwards the operation continues in
 * the background.
 */
const settleMs = 60_000;
/** For a worker, which asks a control plane. The loop below repeats a failed attempt. */
const renewMs = 5_000;

/**
 * The composition root: opens, connects and starts everything in this order, and stops it in reverse. Runs until
 * `asked` is aborted.
 */
export async function runDaemon(options: DaemonOptions, log: Logger, asked: AbortSignal): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const { now } = systemClock;
  let started = false;

  const shutdown = new AbortController();
  const stop = AbortSignal.any([asked, shutdown.signal]);
  const onShutdown = (how: Shutdown, cause: string): void => {
    log.warn({ how, cause }, "A part of k8sd requested a shutdown");
    shutdown.abort(how === "failure" ? new AppError("unavailable", `cannot continue without ${cause}`) : undefined);
  };
  const host = stack.use(
    createHost({ ...options, state: options.stateDir }, { log: log.child({ module: "host" }), onShutdown }),
  );
  const { paths } = host;
  await ensureDirectory(paths.state, 0o711);
  const machine = await inspectMachine();

  const db = openNodeDb(paths.nodeDb);
  stack.defer(() => void db.close());
  const identity = createIdentityStore<LocalNode>(db, storedNode(nodeFacts({ host, machine })));
  const journal = createJournal(db, now);
  const runner = createRunner({
    journal,
    log: log.child({ module: "operations" }),
    now,
    socket: paths.controlSocket,
    ...(options.faultDirectory === undefined ? {} : { boundary: createFaultPoints(options.faultDirectory) }),
  });

  const audit = createAudit(db, now);
  const samples = createSamples(db, now);
  const notices = createNotices();
  const nameServers = followNameServers({
    ...{ host, notices },
    member: () => identity.read(),
    config: () => config.current()?.config,
  });
  const isBound = identity.read() !== undefined || journal.unfinished().length > 0;
  if (await deleteClonedKeys(db, paths, isBound)) log.warn("This machine is a clone, making keys of its own");
  const storedKey = await loadNodeKey(paths.nodeKey);
  const leftOriginal = identity.read() && originalOfLeave(journal);
  let original = leftOriginal ?? (await findOriginal(identity.read(), { host, nodeKey: storedKey }, stop));
  // A copy cannot use the original's key, and becomes a node of its own with this one.
  const nodeKey = original === undefined ? storedKey : createNodeKey(generateKey());
  const roster = createRoster(nodeKey.fingerprint, createRosterStore<KnownMember>(db), now);
  const config = createKnownConfig(db);
  const mesh = createMemberMesh({
    nodeKey,
    roster,
    config,
    store: createReplicaStore(db),
    peers: createPeerCache(db),
    log: log.child({ module: "mesh" }),
    now,
  });
  const programVersions = createProgramVersions(host, { k8sd: version, kubernetes: options.kubernetes });
  const versions = async (signal: AbortSignal) => ({
    ...(await programVersions(signal)),
    mesh: meshRecordsVersion,
    encryption: "wireguard",
  });
  const seal = createSealFile(paths.sealKey);

  const databaseStatus = (): DatabaseStatus => {
    if (!started) return "Database is still starting";
    return identity.read() === undefined ? "Database is not yet initialized" : "Database is online";
  };
  const copies = createControlPlanePeers({
    paths,
    identity,
    nodeKey,
    roster,
    connect: (spec) => connectDatastore(spec),
    rejoining: () => journal.unfinished().some(({ kind }) => kind === "rejoin"),
    now,
  });
  const context: NodeContext = {
    ...{ host, machine, kubernetes: options.kubernetes, nodeKey, identity, versions, seal },
    ...{ runner, journal, audit, notices, log, now },
    member: () => {
      const found = identity.read();
      if (found !== undefined) return found;
      throw new AppError("not-initialised", "the node is not part of a cluster", { remedy: "Run 'k8s bootstrap'." });
    },
    original: () => original,
    connections: () => runtime.connections(),
  };
  /** The context with a log of its own for a module. */
  const contextOf = (module: string): NodeContext => ({ ...context, log: log.child({ module }) });
  const renewal = {
    exclusive: createExclusive(),
    lifetimeMs: options.certificateLifetimeMs,
    link: () => removal.link(),
    renewed: () => runtime.renewConnections(),
  };
  const cluster = createDaemonApi({ ...contextOf("cluster"), roster, copies, liveness: mesh.liveness, ...renewal });
  const removal = createRemoval({
    ...contextOf("removal"),
    roster,
    contact: (id) => contactOf(mesh.liveness()?.get(id), now()),
    release: cluster.joinTokens.admission.release,
  });
  const deadNodes = createDeadNodes({
    watch: createDeadWatch({ liveness: mesh.liveness, elapsed: () => performance.now() }),
    link: copies.clientFor,
    ...contextOf("removal"),
    isReady: cluster.isNodeReady,
    remove: removal.remove,
  });
  const agentApi = createAgentSwitch({
    ...contextOf("agent-api"),
    store: createAgentApiStore(db),
    domain: () => domain,
  });
  const invitations = createInvitations({
    ...contextOf("invitations"),
    store: createInvitationStore(db),
    joinTokens: cluster.joinTokens,
  });
  const requests = createRequestMetrics();
  const domain: Domain = {
    ...cluster,
    agentApi,
    invitations,
    daemonMetrics: async () => {
      const { liveness } = mesh;
      return (
        (await daemonMetrics({ journal, nodeId: nodeKey.id, liveness, members: roster.members })) + requests.text()
      );
    },
    nodeHistory: () => nodeHistory(samples),
    mesh: async (signal) => meshStatus(await mesh.state(signal), roster.members()),
    meshLinks: async (signal) => meshLinks(await mesh.links(signal), roster.members()),
    deadMembers: deadNodes.dead,
    removeNode: removal.remove,
    leave: removal.leave,
    databaseStatus,
    ready: () => started,
    workerKeys: roster.workerKeys,
    identity: () => {
      const spec = identity.read()?.node.spec;
      return { name: spec?.name ?? host.hostname, address: spec?.k8sdAddress ?? "" };
    },
    isWorker: () => identity.read()?.node.spec.role === "worker",
    trustedKeys: roster.keys,
    isMember: (id) => roster.members().some((member) => member.id === id),
  };
  const closing = new AbortController();
  const http = createHttpApp(
    {},
    { rows: routes, domain, log: log.child({ module: "http" }), closing: closing.signal, now, requests },
  );
  const runtime = stack.use(
    createMemberRuntime(
      { drainTimeoutMs: options.drainTimeoutMs },
      {
        ...context,
        handler: http.listener("tls"),
        ...{ roster, mesh, config, peers: copies.peers, removal, deadNodes, samples },
        snapshots: cluster.snapshots,
        sealKey: cluster.sealKey,
        authorities: cluster.authorities,
        sweepJoinTokens: cluster.joinTokens.sweep,
        upgrade: cluster.upgrade,
        images: cluster.images,
        unready: async (signal) => unreadyReason(await cluster.clusterStatus(signal)),
      },
    ),
  );
  registerOperations({
    ...context,
    ...{ runtime, removal, roster, peers: copies.peers, config },
    forgetCluster: async () => {
      forgetMesh(db);
      config.forget();
      await rm(paths.sharedImages, { recursive: true, force: true });
      if (original === undefined) return;
      await writeFileAtomic({ path: paths.nodeKey, content: privateKeyPem(nodeKey.privateKey), mode: 0o600 });
      original = undefined;
    },
  });

  /** The membership that controllers keep up; a copy has none. */
  const active = () => (original === undefined ? identity.read() : undefined);
  const gid = options.socketGroup === undefined ? undefined : await socketGroupId(options.socketGroup);
  const socket = await listenUnix(
    { path: paths.controlSocket, ...(gid === undefined ? {} : { gid }) },
    http.listener("unix"),
  );
  stack.defer(() => socket.close(options.drainTimeoutMs));
  const background: Promise<unknown>[] = [];
  stack.defer(async () => void (await Promise.allSettled(background)));
  stack.defer(() => runner.stop());
  stack.defer(() => agentApi.close());
  stack.defer(() => invitations.close());
  stack.defer(() => closing.abort());

  // Before kubelet starts. The loop below repeats a failed attempt.
  await nameServers.reconcile(stop).catch((error: unknown) => {
    log.warn({ error: errorText(error) }, "Cannot write the name servers for Pods");
  });
  let isRecovering = false;
  const certificates = renewCertificates({
    ...contextOf("certificates"),
    identity: { read: active },
    isBusy: () => isRecovering && journal.unfinished().length > 0,
    ...renewal,
  });
  // Services of a node that was off for long start with valid certificates. Interrupted operations need them too.
  await certificates.reconcile(withDeadline(stop, renewMs)).catch((error: unknown) => {
    log.warn({ error: errorText(error) }, "Cannot renew the certificates yet");
  });
  isRecovering = true;
  await host.resume(stop).catch((error: unknown) => {
    // k8sd was told to stop during its start: everything started below ends at once.
    if (!stop.aborted) throw error;
  });
  // These operations need the running member; the others change or replace it.
  const usingMember: readonly string[] = ["remove", "configure", "upgrade", "import-images"] satisfies OperationKind[];
  if (original === undefined && journal.unfinished().every(({ kind }) => usingMember.includes(kind))) runtime.resume();
  // An operation that waits for other nodes, such as a rejoin, continues while the daemon answers.
  const settle = async (): Promise<void> => {
    // A copy finishes only its own leave; other operations are the original's.
    if (original === undefined || leftOriginal !== undefined) await runner.recover();
    if (original === undefined) runtime.resume();
    else await stopCopy(original, context, stop);
  };
  const settled = settle();
  background.push(settled);
  await Promise.race([settled, sleep(settleMs, stop)]).catch(() => {
    // Told to stop, as above.
  });
  const run = (controller: Controller, module: string): void =>
    void background.push(runController(controller, log.child({ module }), stop));
  const epoch = followEpoch({
    ...contextOf("recovery"),
    ...{ heardEpoch: mesh.epoch, paths, copies },
    member: active,
    etcdStartedAt: async (signal) => {
      const { pid } = await host.services.status("etcd", signal);
      return pid === undefined ? undefined : processStartedAt(pid, now());
    },
  });
  run(epoch, "recovery");
  run(
    applyConfig({
      ...contextOf("update"),
      ...{ identity: { ...identity, read: active }, config, members: roster.members, version },
    }),
    "update",
  );
  const address = followAddress({
    ...contextOf("address"),
    identity: { ...identity, read: active },
    start: cluster.address.start,
  });
  run(address, "address");
  run(nameServers, "name-servers");
  run(certificates, "certificates");
  run(agentApi.controller, "agent-api");
  run(invitations.controller, "invitations");
  started = true;
  log.info({ socket: paths.controlSocket, member: identity.read()?.node.spec.name }, "Started");
  await untilAborted(stop);
  log.info("Stopping");
  if (shutdown.signal.reason instanceof AppError) throw shutdown.signal.reason;
}
