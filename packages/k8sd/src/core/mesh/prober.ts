import type { DetectorOptions } from "./detector-options.ts";
import type { MemberTable } from "./member-table.ts";
import { sample, sampleConnected, shuffled } from "./random-sample.ts";
import type { Timers } from "./timers.ts";
import type { MeshClock, NodeId, Random, Sender } from "./types.ts";

export interface ProberDeps {
  readonly clock: MeshClock;
  readonly random: Random;
  readonly timers: Timers;
  readonly table: MemberTable;
  readonly sender: Pick<Sender, "connected">;
  /** False for a node that only indirect probes reach. */
  isInReach(id: NodeId): boolean;
  /** The nodes that can probe a target for this one. */
  helpersFor(target: NodeId): readonly NodeId[];
  sendPing(to: NodeId, seq: number): void;
  sendPingRequest(helper: NodeId, target: NodeId, seq: number): void;
  sendNack(to: NodeId, seq: number): void;
  sendRelayed(to: NodeId, seq: number): void;
  onAnswer(id: NodeId, rttMs: number | undefined): void;
  onTimeout(id: NodeId): void;
}

interface Probe {
  readonly target: NodeId;
  readonly sentAt: number;
  readonly helpers: Set<NodeId>;
  asked: number;
  cancel: () => void;
}

interface Relay {
  readonly to: NodeId;
  readonly seq: number;
  readonly target: NodeId;
  readonly cancel: () => void;
}

/** Probes one node after the other, directly and then indirectly, and tracks this node's own health. */
export interface Prober {
  start(): void;
  probe(target: NodeId): void;
  onAck(from: NodeId, seq: number): void;
  onRelayed(from: NodeId, seq: number): void;
  onNack(from: NodeId, seq: number): void;
  onPingRequest(from: NodeId, target: NodeId, seq: number): void;
  /** Lifeguard's local health: 0 is healthy. A slow node gives others more time to answer. */
  readonly awareness: number;
  suspectSelf(): void;
}

/** Limits the memory that other nodes can use here. A healthy cluster has a handful at a time. */
const maxRelays = 1024;

export function createProber(options: DetectorOptions, deps: ProberDeps): Prober {
  const { clock, random, timers, table, sender } = deps;
  const probes = new Map<number, Probe>();
  const relays = new Map<number, Relay>();
  let nextSeq = 1;
  let round: NodeId[] = [];
  let slots = 0;
  let awareness = 0;

  const changeAwareness = (by: number): void => {
    awareness = Math.max(0, Math.min(options.awarenessMax, awareness + by));
  };
  const scale = (): number => awareness + 1;

  /** All nodes of a small cluster, or the neighbours on the rings of a large one. */
  function probedNodes(): readonly NodeId[] {
    const live = table.live();
    return live.length <= options.probesAllUpTo ? live : table.neighbours(options.rings);
  }

  /** Round robin in an order that is shuffled after each round, so that no node waits longer than two rounds. */
  function next(): NodeId | undefined {
    slots++;
    const dead = table.dead();
    if (dead.length > 0 && (slots % options.deadProbeEvery === 0 || table.live().length === 0)) {
      return sample(dead, 1, random)[0];
    }
    if (slots % options.anyProbeEvery === 0) return sample(table.live(), 1, random)[0];
    for (let rounds = 0; rounds < 2; rounds++) {
      for (let id = round.pop(); id !== undefined; id = round.pop()) {
        const state = table.get(id)?.state;
        if (state !== undefined && state !== "dead" && state !== "left") return id;
      }
      round = shuffled(probedNodes(), random);
    }
    return undefined;
  }

  function tick(): void {
    const target = next();
    if (target !== undefined) probe(target);
    timers.after(options.probeIntervalMs * scale(), tick);
  }

  function probe(target: NodeId): void {
    const seq = nextSeq++;
    const period = options.probeIntervalMs * scale();
    const isInReach = deps.isInReach(target);
    const direct = isInReach ? Math.min(options.directTimeoutMs * scale(), period / 2) : 0;
    const running: Probe = {
      target,
      sentAt: clock.monotonic(),
      helpers: new Set(),
      asked: 0,
      cancel: timers.after(direct, () => {
        // A dead node needs no indirect probes, because the result accuses no one.
        const dead = table.dead().includes(target);
        const others = dead ? [] : deps.helpersFor(target);
        const helpers = sampleConnected(others, options.indirectProbes, sender, random);
        running.asked = helpers.length;
        for (const helper of helpers) {
          running.helpers.add(helper);
          deps.sendPingRequest(helper, target, seq);
        }
        running.cancel = timers.fairTimeout(period - direct, () => {
          probes.delete(seq);
          // Helpers that did not even send a nack suggest that this node is slow.
          if (!dead) changeAwareness(running.asked === 0 ? 1 : running.helpers.size);
          deps.onTimeout(target);
        });
      }),
    };
    probes.set(seq, running);
    if (isInReach) deps.sendPing(target, seq);
  }

  return {
    start: () => {
      // Nodes that start together should not all probe at the same time.
      timers.after(options.probeIntervalMs * random.next(), tick);
    },
    probe,
    onAck: (from, seq) => {
      const relay = relays.get(seq);
      if (relay !== undefined && relay.target === from) {
        relays.delete(seq);
        relay.cancel();
        deps.sendRelayed(relay.to, relay.seq);
        return;
      }
      const running = probes.get(seq);
      if (running === undefined || running.target !== from) return;
      probes.delete(seq);
      running.cancel();
      changeAwareness(-1);
      deps.onAnswer(from, clock.monotonic() - running.sentAt);
    },
    onRelayed: (from, seq) => {
      const running = probes.get(seq);
      if (running === undefined || !running.helpers.has(from)) return;
      probes.delete(seq);
      running.cancel();
      deps.onAnswer(running.target, undefined);
    },
    onNack: (from, seq) => {
      probes.get(seq)?.helpers.delete(from);
    },
    onPingRequest: (from, target, seq) => {
      if (relays.size >= maxRelays) return;
      const own = nextSeq++;
      // The nack must arrive before the requester's probe ends.
      const nack = timers.after(options.directTimeoutMs * 0.8, () => deps.sendNack(from, seq));
      const expire = timers.after(options.probeIntervalMs * (options.awarenessMax + 1), () => relays.delete(own));
      const cancel = (): void => {
        nack();
        expire();
      };
      relays.set(own, { to: from, seq, target, cancel });
      deps.sendPing(target, own);
    },
    get awareness() {
      return awareness;
    },
    suspectSelf: () => changeAwareness(1),
  };
}
