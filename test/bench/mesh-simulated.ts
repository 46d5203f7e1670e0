import type { LivenessChange } from "@k8sd/k8sd/core/mesh/detector.ts";
import type { Head } from "@k8sd/k8sd/core/mesh/types.ts";
import { createWorld, type Node, type World } from "../sim/world.ts";

export interface Detection {
  /** Time from the crash until the first node, and until each node, has detected it. */
  readonly firstMs: readonly number[];
  readonly eachMs: readonly number[];
  /** Number of running nodes that were considered dead. */
  readonly falsePositives: number;
}

const lan = { delayMs: [0.2, 3], loss: 0.01, duplicates: 0, stragglers: 0.001 } as const;
/** Time until the updates from the start of the nodes have spread. */
const settleMs = 3_000;
const watchMs = 10_000;

interface Watched {
  liveness(observer: Node, change: LivenessChange): void;
  ledger(node: Node, head: Head): void;
}

const nothing: Watched = { liveness: () => {}, ledger: () => {} };

/** Creates a settled cluster, in which the crash is the only change. */
function startWorld(seed: number, nodes: number, loss: number, watched: Watched): World {
  const world = createWorld({ seed, nodes, controlPlanes: 3, ...lan, loss }, watched);
  for (const node of world.nodes) world.start(node);
  world.acquaint();
  world.events.runUntil(settleMs + world.dice.between(0, 2_000));
  return world;
}

/** Crashes a random node in each of several clusters. */
export function detect(nodes: number, runs: number): Detection {
  const firstMs: number[] = [];
  const eachMs: number[] = [];
  let falsePositives = 0;
  for (let seed = 0; seed < runs; seed++) {
    let crashedAt = Number.POSITIVE_INFINITY;
    let crashed: Node | undefined;
    const known: number[] = [];
    const world: World = startWorld(seed, nodes, lan.loss, {
      ...nothing,
      liveness: (_, { id, now }) => {
        if (now !== "dead") return;
        if (id === crashed?.id) known.push(world.events.now - crashedAt);
        else falsePositives++;
      },
    });
    crashed = world.dice.pick(world.nodes);
    crashedAt = world.events.now;
    world.crash(crashed);
    world.events.runUntil(crashedAt + watchMs);
    // A node that misses the crash counts with the full time.
    while (known.length < nodes - 1) known.push(watchMs);
    firstMs.push(Math.min(...known));
    eachMs.push(...known);
  }
  return { firstMs, eachMs, falsePositives };
}

/**
 * The experiment of the Lifeguard paper: some nodes repeatedly run for 20 to 200 ms and then pause for 0.2 to 2 s.
 * @returns the number of nodes that were considered dead, although none is
 */
export function starve(nodes: number, share: number, seconds: number): { healthy: number; starved: number } {
  const wrong = { healthy: 0, starved: 0 };
  const starved = new Set<string>();
  const world = startWorld(1, nodes, lan.loss, {
    ...nothing,
    liveness: (_, { id, now }) => {
      if (now === "dead") wrong[starved.has(id) ? "starved" : "healthy"]++;
    },
  });
  for (const node of world.nodes.slice(0, Math.round(nodes * share))) {
    starved.add(node.id);
    const stall = (): void => {
      const pause = world.dice.between(200, 2_000);
      world.pause(node, pause);
      world.events.at(world.events.now + pause + world.dice.between(20, 200), stall);
    };
    world.events.at(world.events.now + world.dice.between(0, 2_000), stall);
  }
  world.events.runUntil(world.events.now + seconds * 1_000);
  return wrong;
}

/** @returns the time until all nodes have received a change, for each change */
export function spread(nodes: number, changes: number, loss: number): readonly number[] {
  const times: number[] = [];
  let shown = 0;
  let at = 0;
  const world: World = startWorld(2, nodes, lan.loss, {
    ...nothing,
    ledger: () => {
      shown++;
      if (shown === nodes) times.push(world.events.now - at);
    },
  });
  // The mesh sends only the change, so more records would only slow down the simulation.
  const held = 50;
  const records = Array.from({ length: held }, (_, index) => ({
    key: `members/${index}`,
    value: `{"name":"node-${index}","addresses":["10.0.0.1:6401"],"role":"worker","state":"active"}`.padEnd(300),
    revision: 1,
  }));
  for (let revision = 1; revision <= changes; revision++) {
    records[revision % held] = { key: `members/${revision % held}`, value: `{"revision":${revision}}`, revision };
    shown = 0;
    at = world.events.now;
    world.node(0).core?.replica.publish({ epoch: 1, revision, records: [...records] });
    while (shown < nodes && world.events.now - at < 10_000) world.events.runUntil(world.events.now + 50);
    if (shown < nodes) times.push(10_000);
    // Starts after the first change, because the detector's reaction to the loss slows down the simulation.
    world.setLoss(loss);
  }
  // Without the first change, which contains the whole ledger.
  return times.slice(1);
}

/** Bytes that a node sends per second while nothing changes. */
export function idleBytes(nodes: number, seconds: number): number {
  const world = startWorld(3, nodes, lan.loss, nothing);
  const sent = (): number => world.nodes.reduce((sum, node) => sum + node.sent, 0);
  const before = sent();
  world.events.runUntil(world.events.now + seconds * 1_000);
  return (sent() - before) / nodes / seconds;
}

export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}
