import type { KeyObject } from "node:crypto";
import { lookup } from "node:dns/promises";
import type { Duplex } from "node:stream";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { PeerCache } from "./address-book.ts";
import { createSystemClock, systemRandom } from "./clock-and-random.ts";
import { type Core, type CoreMember, createCore } from "./core.ts";
import { createDeadConnectionCheck } from "./dead-connections.ts";
import type { LivenessChange } from "./detector.ts";
import { type DetectorOptions, detectorDefaults } from "./detector-options.ts";
import { createFeed } from "./event-feed.ts";
import { meshIdentity, publicKeyOfPeer } from "./identity.ts";
import { createLibp2pTransport } from "./libp2p-transport.ts";
import { decodeLinks, encodeLinks, type Link, linkTo, type NodeLinks } from "./links.ts";
import type { Liveness } from "./member-table.ts";
import type { LedgerEntry } from "./messages.ts";
import type { Resolve } from "./multiaddrs.ts";
import { canConnect, type NatRole } from "./nat.ts";
import type { PeerReport, Problem } from "./reachability.ts";
import { type LedgerRevision, type ReplicaOptions, type ReplicaStore, replicaDefaults } from "./replica.ts";
import { createAuthority } from "./signed-heads.ts";
import type { MeshCertificate } from "./tls-encrypter.ts";
import type { Transport } from "./transport.ts";
import type { Head, MeshClock, NodeId, Random } from "./types.ts";
import { WireError } from "./wire.ts";

/** A node of the ledger. */
export interface MeshMember extends CoreMember, NatRole {
  /** The libp2p peer ID, which the node registered when it joined. */
  readonly peerId: string;
  /** True for control planes, which may sign ledger revisions. */
  readonly author: boolean;
}

export interface MeshOptions {
  readonly self: NodeId;
  readonly clusterId: string;
  /** IP addresses to listen on. */
  readonly hosts: readonly string[];
  readonly port: number;
  /** The addresses that this node announces. The default is each host with the port. */
  readonly addresses?: readonly string[];
  readonly detector?: Partial<DetectorOptions>;
  readonly replica?: Partial<ReplicaOptions>;
}

export interface MeshDeps {
  /** The node's private key. Text is PEM. */
  readonly nodeKey: KeyObject | string;
  /** Contains the public key of the peer ID. */
  readonly certificate: MeshCertificate;
  readonly store: ReplicaStore;
  readonly peers: PeerCache;
  readonly clock?: MeshClock;
  readonly random?: Random;
  readonly resolve?: Resolve;
  /** On a node behind NAT: takes a stream that a relay has opened. */
  readonly onPipe?: (pipe: Duplex) => void;
}

/**
 * Connects this node to the others: tracks which nodes are alive, and replicates the ledger.
 *
 *   created ──start──► running ──leave──► leaving ──stop──► stopped
 *                         └──────────stop──────────────────────▲
 *
 * The caller provides the members: first those of the join response, then those of the ledger or its replica.
 */
export interface Mesh {
  readonly peerId: string;
  /** Known after `start`. */
  readonly port: number;
  start(): Promise<void>;
  /** Can be called at any time, also repeatedly. */
  stop(): Promise<void>;
  /** Replaces all members, including this node. Connections of other nodes are closed and refused. */
  setMembers(members: readonly MeshMember[]): void;
  view(): ReadonlyMap<NodeId, Liveness>;
  changes(signal: AbortSignal): AsyncIterable<LivenessChange>;
  /** Only for control planes. Returns false if the replica is already at least as new. */
  publish(revision: LedgerRevision): boolean;
  readonly replica: {
    readonly head: Head;
    readonly entries: ReadonlyMap<string, LedgerEntry>;
    /** The number of refused messages since the start, including those signed by a control plane that is not a member yet. */
    readonly refused: number;
  };
  /** Each new head of the replica. */
  replicaChanges(signal: AbortSignal): AsyncIterable<Head>;
  /** Announces that this node stops, so that the others do not declare it dead. Takes at most two seconds. */
  leave(): Promise<void>;
  /** Describes every peer. Tries to connect to unreachable ones again, to find the reason. */
  report(signal: AbortSignal): Promise<readonly PeerReport[]>;
  /** The links of this node and of the connected ones. */
  links(signal: AbortSignal): Promise<readonly NodeLinks[]>;
  /** The IP address at which this node has connected to another; undefined without such a connection. */
  dialedAddress(id: NodeId): string | undefined;
  /** On a relay: opens a stream of bytes to a node behind NAT. */
  openPipe(id: NodeId, signal: AbortSignal): Promise<Duplex>;
}

/** A reader that is further behind should use `view`. */
const feedLimit = 4_096;
/** `k8s mesh` waits for this. */
const diagnoseMs = 3_000;
/** Nodes that answer later are left out. */
const askLinksMs = 1_000;
/** A node behind NAT checks its connections this often, because the relays cannot connect to it. */
const callRelaysMs = 1_000;
const callMs = 4_000;
/** In a large cluster, some nodes were not probed yet. A report first probes up to this many and waits for them. */
const measured = { peers: 64, waitMs: 1_000, pollMs: 20 } as const;

export function createMesh(options: MeshOptions, deps: MeshDeps): Mesh {
  const identity = meshIdentity(deps.nodeKey);
  const clock = deps.clock ?? createSystemClock();
  const liveness = createFeed<LivenessChange>(feedLimit);
  const heads = createFeed<Head>(feedLimit);
  const deadConnections = createDeadConnectionCheck(clock);
  const members = new Map<NodeId, MeshMember>();
  const idOfPeer = new Map<string, NodeId>();
  const authorKeys = new Map<NodeId, KeyObject>();
  let transport: Transport | undefined;
  let starting: Promise<void> | undefined;
  let stopped = false;
  let core: Core | undefined;
  let cancelCall: (() => void) | undefined;

  const memberOf = (peerId: string): MeshMember | undefined => members.get(idOfPeer.get(peerId) ?? "");
  const isBehindNat = (): boolean => members.get(options.self)?.nat === "behind";
  const isInReach = (member: MeshMember): boolean =>
    canConnect(members.get(options.self), member) &&
    (member.nat !== "behind" || transport?.connected(member.peerId) === true);

  const authority = createAuthority(
    { self: options.self, clusterId: options.clusterId },
    { key: identity.key, authorKey: (id) => authorKeys.get(id) },
  );

  async function open(): Promise<void> {
    transport = await createLibp2pTransport(
      { hosts: options.hosts, port: options.port, clusterId: options.clusterId },
      {
        identity,
        certificate: deps.certificate,
        resolve: deps.resolve ?? resolveWithSystem,
        now: () => clock.wallTime(),
        admitted: (peerId) => idOfPeer.has(peerId),
        addressesOf: (peerId) => core?.book.of(idOfPeer.get(peerId) ?? "") ?? [],
        onMessage: (peerId, message) => {
          const id = idOfPeer.get(peerId);
          if (id !== undefined && !stopped) core?.receive(id, message);
        },
        acceptsBroadcast: (message) => core?.acceptsBroadcast(message) ?? false,
        onDisconnect: (peerId) => {
          const id = idOfPeer.get(peerId);
          if (id !== undefined) core?.detector.hint(id);
        },
        isInboundOnly: (peerId) => memberOf(peerId)?.nat === "behind",
        onPipe: (peerId, pipe) => {
          if (isBehindNat() && memberOf(peerId)?.author === true && deps.onPipe !== undefined) deps.onPipe(pipe);
          else pipe.destroy();
        },
        links: () => encodeLinks(ownLinks()),
      },
    );
    const { port } = transport;
    core = createCore(
      {
        self: options.self,
        addresses: options.addresses ?? options.hosts.map((host) => joinAddress(host, port)),
        detector: { ...detectorDefaults, ...options.detector },
        replica: { ...replicaDefaults, ...options.replica },
      },
      {
        clock,
        random: deps.random ?? systemRandom,
        authority,
        store: deps.store,
        peers: deps.peers,
        sender: {
          send: (to, message) => {
            const member = members.get(to);
            if (member !== undefined && isInReach(member)) transport?.send(member.peerId, message);
          },
          connected: (ids) => ids.filter((id) => transport?.connected(members.get(id)?.peerId ?? "")),
          canConnect: (a, b) => canConnect(members.get(a), members.get(b)),
        },
        broadcast: (message) => transport?.broadcast(message),
        onLiveness: (change) => liveness.push(change),
        onProbed: (id, answered) => {
          const peerId = members.get(id)?.peerId;
          if (peerId !== undefined && deadConnections.isDead(id, answered)) transport?.reset(peerId);
        },
        onLedger: (head) => heads.push(head),
      },
    );
    core.setMembers([...members.values()]);
    if (stopped) return;
    core.detector.start();
    scheduleCalls(0);
  }

  function scheduleCalls(delayMs: number): void {
    cancelCall = !stopped && isBehindNat() ? clock.after(delayMs, callRelays) : undefined;
  }

  /** Also calls relays that have left, which the detector does not probe. */
  function callRelays(): void {
    const relays = [...members.values()].filter(({ nat }) => nat === "relay");
    const calls = relays.map(({ id, peerId }) =>
      transport?.connected(peerId) ? core?.detector.hint(id) : transport?.diagnose(peerId, AbortSignal.timeout(callMs)),
    );
    void Promise.allSettled(calls).then(() => scheduleCalls(callRelaysMs));
  }

  function running(): Core {
    if (core === undefined) throw new Error("the mesh is not started");
    return core;
  }

  async function measureSome(signal: AbortSignal): Promise<void> {
    const { detector } = running();
    const unmeasured = () => {
      const view = detector.view();
      return detector.live().filter((id) => view.get(id)?.state === "alive" && view.get(id)?.rttMs === undefined);
    };
    const wanted = new Set(unmeasured().slice(0, measured.peers));
    for (const id of wanted) detector.hint(id);
    const until = clock.monotonic() + measured.waitMs;
    while (clock.monotonic() < until && unmeasured().some((id) => wanted.has(id))) await sleep(measured.pollMs, signal);
  }

  function ownLinks(): readonly Link[] {
    const { detector } = running();
    return [...detector.view()].flatMap(([id, liveness]) => {
      const peerId = members.get(id)?.peerId;
      if (id === options.self || peerId === undefined) return [];
      const problem = transport?.problem(peerId);
      // Tries again, so that the next answer is right in a large cluster too, where a node seldom probes most others.
      if (problem !== undefined) detector.hint(id);
      return linkTo(id, liveness, problem, clock.wallTime()) ?? [];
    });
  }

  async function linksOf({ id, peerId }: MeshMember, signal: AbortSignal): Promise<readonly NodeLinks[]> {
    const answer = await transport?.askLinks(peerId, signal);
    if (answer === undefined) return [];
    try {
      return [{ from: id, links: decodeLinks(answer) }];
    } catch (error) {
      if (error instanceof WireError) return [];
      throw error;
    }
  }

  async function reportOf(id: NodeId, state: Liveness, signal: AbortSignal): Promise<PeerReport | undefined> {
    const member = members.get(id);
    if (member === undefined || transport === undefined || id === options.self) return undefined;
    const { peerId } = member;
    const facts = { id, peerId, addresses: running().book.of(id), ...state };
    const fine = state.state === "alive" || state.state === "left";
    if (!isInReach(member)) {
      const at = clock.wallTime();
      const detail = "no connection through NAT to a control plane";
      return { ...facts, connected: false, ...(!fine && { problem: { reason: "tcp", detail, at, since: at } }) };
    }
    if (fine && transport.problem(peerId) === undefined) return { ...facts, connected: transport.connected(peerId) };
    const found = await transport.diagnose(peerId, signal);
    const connected = transport.connected(peerId);
    const at = clock.wallTime();
    const silent: Problem = { reason: "no-answer", detail: "connected, but it does not answer", at, since: at };
    const problem = found ?? (fine ? undefined : silent);
    return problem === undefined ? { ...facts, connected } : { ...facts, connected, problem };
  }

  return {
    peerId: identity.peerId,
    get port() {
      return transport?.port ?? 0;
    },
    start: () => {
      starting ??= open();
      return starting;
    },
    stop: async () => {
      stopped = true;
      cancelCall?.();
      await starting?.catch(() => {
        // The caller of `start` gets this error.
      });
      core?.stop();
      await transport?.stop();
      transport = undefined;
    },
    setMembers: (wanted) => {
      members.clear();
      idOfPeer.clear();
      authorKeys.clear();
      for (const member of wanted) {
        members.set(member.id, member);
        idOfPeer.set(member.peerId, member.id);
        const key = member.author ? publicKeyOfPeer(member.peerId) : undefined;
        if (key !== undefined) authorKeys.set(member.id, key);
      }
      core?.setMembers(wanted);
      if (core !== undefined && cancelCall === undefined) scheduleCalls(0);
      transport?.recheck().catch(() => {
        // Connections of other nodes may stay open: their messages are dropped.
      });
    },
    view: () => running().detector.view(),
    changes: (signal) => liveness.read(signal),
    publish: (revision) => running().replica.publish(revision),
    get replica() {
      return running().replica;
    },
    replicaChanges: (signal) => heads.read(signal),
    leave: () => new Promise((resolve) => running().detector.leave(resolve)),
    report: async (signal) => {
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(diagnoseMs)]);
      await measureSome(signal);
      const peers = [...running().detector.view()].map(([id, state]) => reportOf(id, state, deadline));
      return (await Promise.all(peers)).flatMap((peer) => (peer === undefined ? [] : [peer]));
    },
    links: async (signal) => {
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(askLinksMs)]);
      const others = [...members.values()].filter(({ id }) => id !== options.self);
      const told = await Promise.all(others.map((member) => linksOf(member, deadline)));
      return [{ from: options.self, links: ownLinks() }, ...told.flat()];
    },
    dialedAddress: (id) => {
      const member = members.get(id);
      return member && transport?.dialedAddress(member.peerId);
    },
    openPipe: async (id, signal) => {
      const member = members.get(id);
      if (member === undefined || transport === undefined) throw new Error("the node is not in the mesh");
      return transport.openPipe(member.peerId, signal);
    },
  };
}

function joinAddress(host: string, port: number): string {
  return isIpv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}

async function resolveWithSystem(host: string): Promise<readonly string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address);
}
