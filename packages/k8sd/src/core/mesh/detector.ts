import { assertNever } from "@k8sd/lib/assert-never.ts";
import { createBroadcastQueue } from "./broadcast-queue.ts";
import { encode } from "./codec.ts";
import { type DetectorOptions, retransmits, suspicionTimeout } from "./detector-options.ts";
import { createGossip } from "./gossip.ts";
import { createLeaveNotice, type LeaveNotice } from "./leave-notice.ts";
import { createMemberTable, type Entry, type Liveness, supersedes, updateOf, updatesToRefute } from "./member-table.ts";
import type { DetectorMessage, Update } from "./messages.ts";
import { createProber } from "./prober.ts";
import { sampleConnected } from "./random-sample.ts";
import { createTimers } from "./timers.ts";
import type { Head, LivenessState, MeshClock, NodeId, Random, Sender } from "./types.ts";

export interface LivenessChange {
  readonly id: NodeId;
  readonly before: LivenessState;
  readonly now: LivenessState;
}

export interface DetectorDeps {
  readonly clock: MeshClock;
  readonly random: Random;
  readonly sender: Sender;
  /** The head of the ledger replica. Every probe and every ack contains it. */
  head(): Head;
  onHead(from: NodeId, head: Head): void;
  onChange(change: LivenessChange): void;
  /** @param answered false if only an indirect probe was answered */
  onProbed?(id: NodeId, answered: boolean): void;
  /** Called when a node sends its first message, also after it was away. */
  onReturn(id: NodeId): void;
}

/** A node of the ledger. */
export interface ExpectedNode {
  readonly id: NodeId;
  /** Milliseconds since the Unix epoch. Absent if the node joined long ago. */
  readonly joinedAt?: number;
}

/**
 * Failure detector: SWIM with Lifeguard. Its state is never stored, because a restarted node learns it from the others. Messages
 * from and about nodes that are not in `setMembers` are dropped.
 *
 *   idle ──start──► running ──leave──► leaving ──stop──► stopped
 */
export interface Detector {
  start(): void;
  stop(): void;
  setMembers(members: Iterable<ExpectedNode>): void;
  receive(from: NodeId, message: DetectorMessage): void;
  view(): ReadonlyMap<NodeId, Liveness>;
  /** All other nodes that are neither dead nor left, and that this node can connect to. */
  live(): readonly NodeId[];
  /** Probes a node immediately, for example because its connection closed. */
  hint(id: NodeId): void;
  /** Announces that this node leaves. Calls `done` when enough nodes have confirmed, or after the deadline. */
  leave(done: () => void): void;
  readonly incarnation: number;
  /** Lifeguard's local health: 0 is healthy. */
  readonly awareness: number;
}

const updatesPerSync = 256;
/** The minimum time between two notifications of a node that it is suspected or declared dead. */
const notifyIntervalMs = 200;
/** The minimum time between two state exchanges with returned nodes. */
const returnSyncMs = 500;

export function createDetector(
  options: DetectorOptions & { readonly self: NodeId; readonly incarnation: number },
  deps: DetectorDeps,
): Detector {
  const { clock, random, sender } = deps;
  const { self } = options;
  const table = createMemberTable(self);
  const broadcasts = createBroadcastQueue();
  const me = table.add(self, clock.wallTime(), false);
  table.set(me, "alive", options.incarnation, clock.wallTime());
  const timers = createTimers(options, { clock, onPause: () => prober.suspectSelf() });
  let syncedAt = Number.NEGATIVE_INFINITY;
  let leaveNotice: LeaveNotice | undefined;
  let started = false;

  const canConnect = (a: NodeId, b: NodeId): boolean => sender.canConnect?.(a, b) ?? true;
  /** The live nodes that get this node's messages. */
  const inReach = (): readonly NodeId[] =>
    sender.canConnect === undefined ? table.live() : table.live().filter((id) => canConnect(self, id));

  const gossip = createGossip(options, {
    timers,
    random,
    sender,
    broadcasts,
    live: inReach,
    awareness: () => prober.awareness,
    send: (to) => send(to, options.updatesPerGossip, (from) => ({ type: "gossip", ...from })),
  });

  const prober = createProber(options, {
    clock,
    random,
    timers,
    table,
    sender,
    isInReach: (id) => canConnect(self, id),
    helpersFor: (target) => inReach().filter((id) => id !== target && canConnect(id, target)),
    sendPing: (to, seq) =>
      send(to, options.updatesPerProbe, (from) => ({ type: "ping", ...from, seq, head: deps.head() })),
    sendPingRequest: (helper, target, seq) =>
      send(helper, options.updatesPerProbe, (from) => ({ type: "ping-request", ...from, seq, target })),
    sendNack: (to, seq) => send(to, 0, (from) => ({ type: "nack", ...from, seq })),
    sendRelayed: (to, seq) => send(to, 0, (from) => ({ type: "relayed", ...from, seq })),
    onAnswer: (id, rttMs) => {
      deps.onProbed?.(id, rttMs !== undefined);
      const entry = table.get(id);
      if (entry === undefined || rttMs === undefined) return;
      // Smoothed like TCP's round-trip time.
      entry.rttMs = entry.rttMs === undefined ? rttMs : entry.rttMs + (rttMs - entry.rttMs) / 8;
    },
    onTimeout: (id) => {
      deps.onProbed?.(id, false);
      const entry = table.get(id);
      if (entry !== undefined && leaveNotice === undefined)
        apply({ id, state: "suspect", incarnation: entry.incarnation, by: self });
    },
  });

  function send(
    to: NodeId,
    count: number,
    build: (from: { incarnation: number; leaving: boolean; updates: readonly Update[] }) => DetectorMessage,
  ): void {
    const updates = [...updatesToRefute(table.get(to)), ...broadcasts.take(count, retransmits(options, table.size))];
    sender.send(to, encode(build({ incarnation: me.incarnation, leaving: leaveNotice !== undefined, updates })));
  }

  function change(entry: Entry, state: LivenessState, incarnation: number): void {
    entry.suspicion?.cancel();
    entry.suspicion = undefined;
    const before = entry.state;
    table.set(entry, state, incarnation, clock.wallTime());
    if (before !== state) deps.onChange({ id: entry.id, before, now: state });
  }

  function apply(update: Update, bySync = false): void {
    const entry = table.get(update.id);
    if (entry === undefined) return;
    if (entry === me) refute(update);
    // The node is in its grace period and has sent nothing. The accuser did not wait, so its clock is probably wrong.
    else if (entry.inGracePeriod && entry.state === "unknown" && update.incarnation === 0) return;
    else if (update.state === "suspect") suspect(entry, update);
    else if (supersedes(update, entry)) {
      const first = entry.state === "unknown";
      change(entry, update.state, update.incarnation);
      // The others already know what a node learns from its first state exchange.
      if (first && bySync) return;
      const { id, state, incarnation } = update;
      gossip.spread({ id, state, incarnation }, first && state === "alive" ? "routine" : "urgent");
    }
  }

  function refute(update: Update): void {
    const state = leaveNotice === undefined ? "alive" : "left";
    const own = { state, incarnation: me.incarnation } as const;
    if (update.incarnation < own.incarnation || update.state === "unknown") return;
    if (update.incarnation === own.incarnation && update.state === own.state) return;
    table.set(me, state, update.incarnation + 1, clock.wallTime());
    // Another node suspected this one, so this node was probably slow.
    if (update.state === "suspect") prober.suspectSelf();
    gossip.refute({ id: self, state, incarnation: me.incarnation });
  }

  function suspect(entry: Entry, update: Update): void {
    const { id, incarnation, by = self } = update;
    const running = entry.suspicion;
    if (running !== undefined && incarnation === entry.incarnation) {
      if (running.accusers.has(by) || running.accusers.size > options.confirmations) return;
      running.accusers.add(by);
      running.cancel();
      const timeout = suspicionTimeout(options, table.size, running.accusers.size - 1);
      running.cancel = timers.fairTimeout(Math.max(0, running.startedAt + timeout - clock.monotonic()), () =>
        declareDead(entry),
      );
      gossip.spread({ id, state: "suspect", incarnation, by }, "urgent");
      return;
    }
    if (entry.state === "unknown" ? incarnation < entry.incarnation : !supersedes(update, entry)) return;
    change(entry, "suspect", incarnation);
    entry.suspicion = {
      startedAt: clock.monotonic(),
      accusers: new Set([by]),
      cancel: timers.fairTimeout(suspicionTimeout(options, table.size, 0), () => declareDead(entry)),
    };
    gossip.spread({ id, state: "suspect", incarnation, by }, "urgent");
    // Some nodes probe the suspect at once. That confirms the suspicion, or lets the suspect refute it.
    if (by !== self && random.next() * table.size < 2 * options.confirmations) prober.probe(id);
  }

  function declareDead(entry: Entry): void {
    change(entry, "dead", entry.incarnation);
    gossip.spread({ id: entry.id, state: "dead", incarnation: entry.incarnation }, "urgent");
  }

  function handleSender(entry: Entry, message: DetectorMessage): void {
    entry.lastContact = clock.wallTime();
    const before = entry.state;
    const earlier = entry.incarnation;
    if (!message.leaving) apply({ id: entry.id, state: "alive", incarnation: message.incarnation });
    for (const update of message.updates) apply(update, message.type === "states");
    // The node raised its own incarnation, because it restarted or refuted a suspicion.
    const returned = entry.state === "alive" && (before === "unknown" || entry.incarnation > earlier);
    if (returned) deps.onReturn(entry.id);
    const due = clock.monotonic() - entry.notifiedAt >= notifyIntervalMs;
    if (returned && clock.monotonic() - syncedAt >= returnSyncMs) {
      syncedAt = clock.monotonic();
      sync(entry.id);
    } else if (due && message.type !== "ping" && message.incarnation <= entry.incarnation && !message.leaving) {
      if (updatesToRefute(entry).length === 0) return;
      entry.notifiedAt = clock.monotonic();
      send(entry.id, 0, (from) => ({ type: "gossip", ...from }));
    }
  }

  function receive(from: NodeId, message: DetectorMessage): void {
    const entry = table.get(from);
    if (entry === undefined || entry === me) return;
    handleSender(entry, message);
    switch (message.type) {
      case "ping":
        deps.onHead(from, message.head);
        send(from, options.updatesPerProbe, (own) => ({
          type: "ack",
          ...own,
          seq: message.seq,
          head: deps.head(),
          wallTime: clock.wallTime(),
        }));
        break;
      case "ack":
        deps.onHead(from, message.head);
        entry.skewMs = message.wallTime - clock.wallTime() + (entry.rttMs ?? 0) / 2;
        prober.onAck(from, message.seq);
        leaveNotice?.confirm(from);
        break;
      case "ping-request":
        if (table.get(message.target) !== undefined && message.target !== self)
          prober.onPingRequest(from, message.target, message.seq);
        break;
      case "nack":
        prober.onNack(from, message.seq);
        break;
      case "relayed":
        prober.onRelayed(from, message.seq);
        break;
      case "gossip":
        break;
      case "sync":
        if (message.digest !== table.digest) sendStates(from, [...table.entries()].map(updateOf), true);
        break;
      case "states":
        if (message.reply) answerStates(from, message.updates);
        break;
      default:
        assertNever(message);
    }
  }

  function sync(to: NodeId): void {
    send(to, options.updatesPerProbe, (from) => ({ type: "sync", ...from, digest: table.digest }));
  }

  function sendStates(to: NodeId, updates: readonly Update[], reply: boolean): void {
    for (let start = 0; start < updates.length; start += updatesPerSync) {
      const part = updates.slice(start, start + updatesPerSync);
      const from = { incarnation: me.incarnation, leaving: leaveNotice !== undefined, updates: part };
      sender.send(to, encode({ type: "states", ...from, reply }));
    }
  }

  /** Returns the updates that are newer here. `apply` has already taken those that are newer there. */
  function answerStates(to: NodeId, theirs: readonly Update[]): void {
    const better = theirs.flatMap((update) => {
      const entry = table.get(update.id);
      if (entry === undefined) return [];
      const own = updateOf(entry);
      return supersedes(own, { state: update.state, incarnation: update.incarnation }) ? [own] : [];
    });
    if (better.length > 0) sendStates(to, better, false);
  }

  function syncTick(): void {
    const [to] = sampleConnected(inReach(), 1, sender, random);
    if (to !== undefined) sync(to);
    timers.after(options.syncIntervalMs * (0.5 + random.next()), syncTick);
  }

  return {
    start: () => {
      started = true;
      gossip.spread({ id: self, state: "alive", incarnation: me.incarnation }, "routine");
      prober.start();
      timers.after(options.syncIntervalMs * random.next(), syncTick);
    },
    stop: () => timers.stop(),
    setMembers: (members) => {
      const wanted = new Set<NodeId>();
      // Nodes of the first list may in turn be waiting for this node, so only those that just joined get a grace period.
      const first = !started || table.size === 1;
      for (const { id, joinedAt = Number.NEGATIVE_INFINITY } of members) {
        wanted.add(id);
        if (table.get(id) !== undefined) continue;
        const remainingMs = Math.min(options.newcomerMs, joinedAt + options.newcomerMs - clock.wallTime());
        const graceMs = first ? remainingMs : options.newcomerMs;
        table.add(id, clock.wallTime(), graceMs > 0);
        if (graceMs > 0) timers.after(graceMs, () => table.endGracePeriod(id));
      }
      for (const { id } of [...table.entries()]) {
        if (id === self || wanted.has(id)) continue;
        table.delete(id)?.suspicion?.cancel();
        broadcasts.forget(id);
      }
    },
    receive,
    view: () => new Map([...table.entries()].map((entry) => [entry.id, livenessOf(entry)])),
    live: inReach,
    hint: (id) => {
      const state = table.get(id)?.state;
      if (id !== self && (state === "alive" || state === "suspect")) prober.probe(id);
    },
    leave: (done) => {
      if (leaveNotice !== undefined) return;
      leaveNotice = createLeaveNotice(options, {
        timers,
        random,
        live: inReach,
        // Queues the update again, because earlier messages may all have gone to nodes that do not answer.
        notify: (id) => {
          broadcasts.add({ id: self, state: "left", incarnation: me.incarnation });
          prober.probe(id);
        },
        done,
      });
      table.set(me, "left", me.incarnation + 1, clock.wallTime());
      gossip.spread({ id: self, state: "left", incarnation: me.incarnation }, "urgent");
      leaveNotice.start();
    },
    get incarnation() {
      return me.incarnation;
    },
    get awareness() {
      return prober.awareness;
    },
  };
}

function livenessOf({ state, incarnation, since, lastContact, rttMs, skewMs }: Entry): Liveness {
  return { state, incarnation, since, lastContact, rttMs, skewMs };
}
