import { rm } from "node:fs/promises";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { systemClock } from "@k8sd/lib/clock.ts";
import { ensureDirectory } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import { inspectMachine } from "../core/components/inspect-machine.ts";
import type { Core } from "../core/core.ts";
import { createHost } from "../core/host/create-host.ts";
import { createProgramVersions } from "../core/host/program-versions.ts";
import type { Shutdown } from "../core/host/supervisor/plan.ts";
import type { Contact } from "../core/mesh/contact.ts";
import { contactOf } from "../core/mesh/contact.ts";
import { createPeerCache, createReplicaStore, forgetMesh } from "../core/mesh/node-db-stores.ts";
import { createKnownConfig } from "../core/node/cluster-config.ts";
import type { Connections } from "../core/node/connections.ts";
import { connectDatastore } from "../core/node/connections.ts";
import type { NodeKey } from "../core/node/key.ts";
import { createNotices } from "../core/node/notices.ts";
import type { LocalNode, Self } from "../core/node/record.ts";
import { nodeFacts } from "../core/node/spec.ts";
import { admitOperation, refuseWhileStopped } from "../core/node/stopped.ts";
import { storedNode } from "../core/node/stored-node.ts";
import { createAudit } from "../core/node-db/audit.ts";
import { createIdentityStore } from "../core/node-db/identity.ts";
import { createJournal } from "../core/node-db/journal.ts";
import { removeDamagedNodeDbs } from "../core/node-db/rebuild-node-db.ts";
import { createRosterStore } from "../core/node-db/roster-store.ts";
import { createFaultPoints } from "../core/operations/fault-points.ts";
import { createRunner } from "../core/operations/runner.ts";
import { connectToAnyControlPlane } from "../core/peers/any-control-plane.ts";
import type { PeerClient } from "../core/peers/client.ts";
import { createControlPlanePeers } from "../core/peers/control-planes.ts";
import { meshRecordsVersion } from "../core/peers/mesh-records.ts";
import type { KnownMember } from "../core/peers/roster.ts";
import { createRoster } from "../core/peers/roster.ts";
import { createMemberMesh } from "../core/peers/run-mesh.ts";
import { createSealFile } from "../core/secrets/seal.ts";
import { version } from "../core/version.ts";
import { forgetSpareKeys, repairKeys } from "../subsystems/repair/repair-keys.ts";
import { detectClone } from "./detect-clone.ts";
import type { RunningMember } from "./member-runtime.ts";
import { findLostRecord, openNodeRecord } from "./open-node-record.ts";
import type { DaemonOptions } from "./options.ts";

export interface CoreDeps {
  readonly log: Logger;
  /** Gets everything that has to be closed. */
  readonly stack: AsyncDisposableStack;
  readonly onShutdown: (how: Shutdown, cause: string) => void;
  readonly isStarted: () => boolean;
  /** Needs the subsystems, so it exists only later. */
  readonly runtime: () => RunningMember;
}

/** Opens the host and the node's database, and connects the parts of the core. Starts nothing. */
export async function openCore(options: DaemonOptions, deps: CoreDeps, signal: AbortSignal): Promise<Core> {
  const local = await openLocalState(options, deps);
  const { db, host, identity, journal, paths } = local;
  const lostRecord = identity.read() === undefined ? await findLostRecord(paths, journal) : undefined;
  await repairKeys(local)
    .reconcile(signal)
    .catch((error: unknown) => {
      deps.log.warn({ error: errorText(error) }, "Cannot check the keys of this node");
    });
  const { nodeKey, original, adopt } = await detectClone(local, signal);
  const programVersions = createProgramVersions(host, { k8sd: version, kubernetes: options.kubernetes });

  const member = (): Self => {
    const found = identity.read();
    if (found !== undefined) return found;
    if (lostRecord !== undefined) throw lostRecord;
    throw new AppError("not-initialised", "the node is not part of a cluster", { remedy: "Run 'k8s bootstrap'." });
  };
  const self = (): LocalNode => member().node;
  const connections = (): Connections => {
    refuseWhileStopped(identity.read()?.node, "reach the cluster");
    return deps.runtime().connections();
  };
  const cluster = connectToCluster(local, nodeKey, self);

  return {
    ...local,
    ...cluster,
    version,
    kubernetes: options.kubernetes,
    nodeKey,
    original,
    member,
    self,
    active: () => {
      const found = identity.read();
      return original() === undefined && found?.node.stopped !== true ? found : undefined;
    },
    isBusy: () => journal.unfinished().length > 0,
    databaseStatus: () => {
      if (!deps.isStarted()) return "Database is still starting";
      // Clients would take the node for a new one, and advise a bootstrap. `member` tells them what is lost.
      if (lostRecord !== undefined) return "Database is online";
      return identity.read() === undefined ? "Database is not yet initialized" : "Database is online";
    },
    versions: async (abort) => ({
      ...(await programVersions(abort)),
      mesh: meshRecordsVersion,
      encryption: "wireguard",
      nat: "relay",
      secrets: "secretbox",
    }),
    connections,
    connect: connectDatastore,
    kube: () => (self().kubernetes ? connections().kube() : undefined),
    runtime: {
      open: (address) => deps.runtime().open(address),
      reload: () => deps.runtime().reload(),
      close: () => deps.runtime().close(),
      pause: () => deps.runtime().pause(),
      resume: () => deps.runtime().resume(),
      renewConnections: () => deps.runtime().renewConnections(),
    },
    forgetCluster: async () => {
      forgetMesh(db);
      cluster.config.forget();
      await rm(paths.sharedImages, { recursive: true, force: true });
      await rm(paths.revocations, { force: true });
      await forgetSpareKeys(paths);
      await removeDamagedNodeDbs(paths.nodeDb);
      await adopt();
    },
  };
}

type LocalState = Awaited<ReturnType<typeof openLocalState>>;

/** The machine and what k8sd stores on it. */
async function openLocalState(options: DaemonOptions, { log, stack, onShutdown }: CoreDeps) {
  const { now } = systemClock;
  const host = stack.use(
    createHost({ ...options, state: options.stateDir }, { log: log.child({ module: "host" }), onShutdown }),
  );
  const { paths } = host;
  await ensureDirectory(paths.state, 0o711);
  const machine = await inspectMachine();
  const notices = createNotices();
  const db = await openNodeRecord(paths, { log, notices, stack, onLost: () => onShutdown("failure", paths.nodeDb) });
  const nodeForm = storedNode(nodeFacts({ host, machine }));
  const journal = createJournal(db, now);
  const identity = createIdentityStore<LocalNode>(db, nodeForm);
  return {
    host,
    paths,
    machine,
    db,
    nodeForm,
    identity,
    journal,
    runner: createRunner({
      journal,
      log: log.child({ module: "operations" }),
      now,
      socket: paths.controlSocket,
      admit: (kind) => admitOperation(identity.read()?.node, kind),
      ...(options.faultDirectory === undefined ? {} : { boundary: createFaultPoints(options.faultDirectory) }),
    }),
    audit: createAudit(db, now),
    notices,
    seal: createSealFile(paths.sealKey, () => identity.read()?.node.role !== "control-plane"),
    log,
    now,
  };
}

/** What this node knows of the other members, and its clients for them. */
function connectToCluster(
  { db, identity, journal, log, now, paths }: LocalState,
  nodeKey: NodeKey,
  self: () => LocalNode,
) {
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
  const copies = createControlPlanePeers({
    paths,
    identity,
    nodeKey,
    roster,
    connect: connectDatastore,
    rejoining: () => journal.unfinished().some(({ kind }) => kind === "rejoin"),
    now,
  });
  const link = (node: LocalNode = self()): Promise<PeerClient | undefined> =>
    connectToAnyControlPlane(node, { members: roster.members(), nodeKey, clusterCert: paths.clusterCert });
  return {
    roster,
    members: roster.members,
    config,
    mesh,
    liveness: mesh.liveness,
    isAlive: (id: string): boolean => mesh.liveness()?.get(id)?.state === "alive",
    contact: (id: string): Contact => contactOf(mesh.liveness()?.get(id), now()),
    copies,
    peers: copies.peers,
    link,
    controlPlane: async (): Promise<PeerClient> => {
      const found = await link();
      if (found !== undefined) return found;
      throw new AppError("unavailable", "cannot ask the cluster: no other control plane is known");
    },
  };
}
