import { connect } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import { isDeepStrictEqual } from "node:util";
import { errorText } from "@k8sd/lib/app-error.ts";
import { sleep, untilAborted } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import { defaultPorts } from "../config/defaults.ts";
import type { LedgerView } from "../ledger/records.ts";
import type { PeerCache } from "../mesh/address-book.ts";
import type { LivenessChange } from "../mesh/detector.ts";
import type { NodeLinks } from "../mesh/links.ts";
import type { Liveness } from "../mesh/member-table.ts";
import type { Mesh, MeshMember } from "../mesh/mesh.ts";
import type { ReplicaStore } from "../mesh/replica.ts";
import type { KnownConfig } from "../node/cluster-config.ts";
import type { NodeKey } from "../node/key.ts";
import type { LocalNode } from "../node/record.ts";
import { type Controller, runController } from "../operations/controller.ts";
import { meshAddresses, meshMembers, meshPort } from "./mesh-members.ts";
import { configFromRecords, fromRecords, toRevision } from "./mesh-records.ts";
import { meshStartDelay } from "./mesh-start-delay.ts";
import type { MeshState } from "./mesh-status.ts";
import type { Roster } from "./roster.ts";

export interface MemberMeshDeps {
  readonly nodeKey: Pick<NodeKey, "privateKey" | "meshCertificate">;
  readonly roster: Pick<Roster, "members" | "replace" | "heard" | "onChange">;
  readonly config: Pick<KnownConfig, "hear">;
  readonly store: ReplicaStore;
  readonly peers: PeerCache;
  readonly log: Logger;
  readonly now: () => number;
}

/**
 * Runs the mesh while this node is a member. A single-node cluster has none: libp2p, a third of the daemon's memory, is
 * loaded with the second member.
 */
export interface MemberMesh {
  /** Runs until the signal, then sends a leave notice. */
  run(input: LocalNode, signal: AbortSignal): Promise<void>;
  /** On control planes: sends the latest ledger to the other nodes. */
  publish(view: LedgerView): void;
  /** Undefined without a mesh. */
  liveness(): ReadonlyMap<string, Liveness> | undefined;
  /** Calls the listener after each change of a member's liveness, for as long as the daemon runs. */
  onLiveness(listener: (change: LivenessChange) => void): void;
  /** Epoch of live peers that were heard from recently; undefined without such peers. */
  epoch(): number | undefined;
  /** True while this node's replica of the ledger is as new as that of a live control plane. */
  isCurrent(): boolean;
  state(signal: AbortSignal): Promise<MeshState>;
  /** Empty without a mesh. */
  links(signal: AbortSignal): Promise<readonly NodeLinks[]>;
  /** The IP address at which this node has connected to a member; undefined without such a connection. */
  dialedAddress(id: string): string | undefined;
  /** On a relay: connects to the kubelet of a worker behind NAT. */
  openKubelet(id: string, signal: AbortSignal): Promise<Duplex>;
}

interface Running {
  readonly mesh: Mesh;
  readonly stop: AbortController;
  readonly readers: Promise<unknown>;
  members: readonly MeshMember[];
}

/** Live peers are heard from every second in a small cluster, and through gossip in a large one. */
const silentMs = 15_000;
/**
 * Minimum interval between published revisions. Each costs every node a message or two and a write to disk, so changes
 * that come together are published together.
 */
const publishIntervalMs = 1_000;

export function createMemberMesh(deps: MemberMeshDeps): MemberMesh {
  const { roster, log } = deps;
  let running: Running | undefined;
  let latest: LedgerView | undefined;
  let off = "this node is not a member";
  let refusedBefore = 0;
  let publishTimer: NodeJS.Timeout | undefined;
  let publishedAt = Number.NEGATIVE_INFINITY;
  let lastAddress: string | undefined;
  const listeners = new Set<(change: LivenessChange) => void>();

  function schedulePublish(): void {
    publishTimer ??= setTimeout(publishNow, Math.max(0, publishedAt + publishIntervalMs - performance.now()));
  }

  function publishNow(): void {
    publishTimer = undefined;
    if (running === undefined || latest === undefined) return;
    publishedAt = performance.now();
    try {
      running.mesh.publish(toRevision(latest));
    } catch (error) {
      log.warn({ error: errorText(error) }, "Cannot publish the ledger");
    }
  }

  async function open(input: LocalNode, members: readonly MeshMember[]): Promise<void> {
    const { nodeId, clusterId, spec } = input;
    const { createMesh } = await import("../mesh/mesh.ts");
    const mesh = createMesh(
      {
        self: nodeId,
        clusterId,
        // Like k8sd's API (`listenAddressOf`).
        hosts: spec.publicAddress === undefined ? spec.addresses : ["0.0.0.0", "::"],
        port: meshPort(spec.k8sdAddress),
        addresses: meshAddresses(spec),
      },
      {
        nodeKey: deps.nodeKey.privateKey,
        certificate: deps.nodeKey.meshCertificate(),
        store: deps.store,
        peers: deps.peers,
        onPipe: (pipe) => {
          const kubelet = connect({ host: spec.addresses[0] ?? "", port: defaultPorts.kubelet, allowHalfOpen: true });
          pipeline(pipe, kubelet.setNoDelay(), pipe, () => kubelet.destroy());
        },
      },
    );
    // The mesh waits for new workers to call, and they do not know where this node has moved.
    const hasMoved = lastAddress !== undefined && lastAddress !== meshAddresses(spec).join();
    mesh.setMembers(hasMoved ? members.map(({ joinedAt: _at, ...member }) => member) : members);
    try {
      await mesh.start();
    } catch (error) {
      await mesh.stop();
      throw error;
    }
    const stop = new AbortController();
    const readers = Promise.all([follow(mesh, input, stop.signal), reportChanges(mesh, stop.signal)]);
    running = { mesh, stop, readers, members };
    lastAddress = meshAddresses(spec).join();
    refusedBefore = 0;
    log.info({ peer: mesh.peerId, port: mesh.port, members: members.length }, "Started the mesh");
    schedulePublish();
  }

  /**
   * Workers know the cluster from their replica. Control planes read the ledger itself, but their certificates for an external
   * etcd may be outdated, and the replica has the configuration with the new ones.
   */
  async function follow(mesh: Mesh, { nodeId, spec, config }: LocalNode, signal: AbortSignal): Promise<void> {
    if (spec.role !== "worker" && spec.datastore.engine !== "external") return;
    for await (const _head of mesh.replicaChanges(signal)) {
      const members = fromRecords(mesh.replica.entries, config);
      // A replica without this node is older than its join. Control planes report a removal themselves.
      if (spec.role === "worker" && members.some(({ id }) => id === nodeId)) roster.replace(members);
      const told = configFromRecords(mesh.replica.entries);
      if (told !== undefined) {
        const { epoch } = mesh.replica.head;
        deps.config.hear({ epoch, revision: told.revision, config: told.value });
      }
    }
  }

  async function reportChanges(mesh: Mesh, signal: AbortSignal): Promise<void> {
    for await (const { id, before, now } of mesh.changes(signal)) {
      for (const listener of listeners) listener({ id, before, now });
      const name = roster.members().find((member) => member.id === id)?.name;
      if (now === "dead" || before === "dead")
        log.info({ member: name ?? id, before, now }, "Liveness of a member changed");
    }
  }

  async function close(): Promise<void> {
    const closing = running;
    running = undefined;
    clearTimeout(publishTimer);
    publishTimer = undefined;
    if (closing === undefined) return;
    await closing.mesh.leave();
    closing.stop.abort();
    await closing.readers;
    await closing.mesh.stop();
  }

  const keep = (input: LocalNode): Controller => ({
    name: "run-mesh",
    reconcile: async (signal) => {
      const changed = new AbortController();
      // Subscribed before the members are read, so that no change is missed.
      const unsubscribe = roster.onChange(() => changed.abort());
      try {
        await adjust(input, signal);
        await untilAborted(AbortSignal.any([signal, changed.signal]));
      } finally {
        unsubscribe();
      }
      return 0;
    },
  });

  /** Starts the mesh with the second member, and updates the peers that it admits. */
  async function adjust(input: LocalNode, signal: AbortSignal): Promise<void> {
    const members = meshMembers(roster.members());
    const inside = members.some(({ id }) => id === input.nodeId);
    if (!inside || members.length === 1) {
      off = inside ? "this node is the only member" : "the members are not known yet";
      await close();
    } else if (running === undefined) {
      const delayMs = meshStartDelay(input.nodeId, roster.members(), deps.now(), Math.random());
      off =
        delayMs === 0
          ? "it starts"
          : `it starts within ${Math.ceil(delayMs / 1000)} s, after other nodes that are joining`;
      await sleep(delayMs, signal);
      await open(input, meshMembers(roster.members())).catch((error: unknown) => {
        off = errorText(error);
        throw error;
      });
    } else if (!isDeepStrictEqual(running.members, members)) {
      running.members = members;
      running.mesh.setMembers(members);
      schedulePublish();
    }
  }

  return {
    run: async (input, signal) => {
      try {
        await runController(keep(input), log, signal);
      } finally {
        await close();
        latest = undefined;
        off = "this node is not a member";
      }
    },
    publish: (view) => {
      latest = view;
      schedulePublish();
    },
    liveness: () => running?.mesh.view(),
    onLiveness: (listener) => void listeners.add(listener),
    epoch: () => {
      if (running === undefined || deps.now() - lastHeard(running.mesh) >= silentMs) return undefined;
      const { epoch, revision } = running.mesh.replica.head;
      return revision === 0 ? undefined : epoch;
    },
    isCurrent: () => {
      if (running === undefined) return false;
      const { mesh, members } = running;
      // A revision was signed by a control plane that this node does not know yet.
      const { refused } = mesh.replica;
      const unknownAuthor = refused > refusedBefore;
      refusedBefore = refused;
      if (unknownAuthor || mesh.replica.head.revision === 0) return false;
      const view = mesh.view();
      const authors = members.filter(({ author, id }) => author && view.get(id)?.state === "alive");
      const heardAt = lastHeard(mesh);
      const current = authors.length > 0 && deps.now() - heardAt < silentMs;
      if (current) roster.heard(heardAt);
      return current;
    },
    state: async (signal) => {
      if (running === undefined) return { off, head: { epoch: 0, revision: 0 }, peers: [] };
      const { mesh } = running;
      const { epoch, revision } = mesh.replica.head;
      return { off: undefined, head: { epoch, revision }, peers: await mesh.report(signal) };
    },
    links: async (signal) => running?.mesh.links(signal) ?? [],
    dialedAddress: (id) => running?.mesh.dialedAddress(id),
    openKubelet: async (id, signal) => {
      if (running === undefined) throw new Error(`the mesh does not run: ${off}`);
      return running.mesh.openPipe(id, signal);
    },
  };
}

/** Last contact with a live peer, in milliseconds since the Unix epoch; 0 without one. */
function lastHeard(mesh: Mesh): number {
  const views = [...mesh.view().values()];
  return Math.max(0, ...views.map(({ state, lastContact = 0 }) => (state === "alive" ? lastContact : 0)));
}
