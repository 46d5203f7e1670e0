import { createDice } from "../random.ts";
import { createWorld, type Node } from "../world.ts";
import { type Cluster, type ControlPlane, createControlPlane } from "./control-plane.ts";
import { createKubernetes } from "./kubernetes.ts";
import { createMachine, type Machine, type Mutation } from "./machine.ts";

export interface Outcome {
  readonly violations: readonly string[];
  /** How many Pods of StatefulSets started on another node. */
  readonly statefulMoves: number;
}

const faultsUntil = 200_000;
/** Enough for a reset by the watchdog, a boot and a release. */
const healedAfter = 130_000;
/** A decision may rest on a read of this age, and the request that follows it may be slow too. */
const healthyAfterMs = 15_000;

/** Simulates a cluster with `failover=fenced` on the real mesh. The seed determines everything. */
function runFailover(seed: number, mutation?: Mutation): Outcome {
  const dice = createDice(seed ^ 0xfa11);
  const controlPlanes = dice.pick([1, 3, 3, 3]);
  const nodes = controlPlanes + dice.whole(1, 2);
  const network = { delayMs: [1, 5], loss: dice.pick([0, 0, 0.02, 0.1]), duplicates: 0, stragglers: 0 } as const;
  const world = createWorld({ seed, nodes, controlPlanes, ...network }, { liveness: () => {}, ledger: () => {} });
  const { events } = world;
  const violations = new Set<string>();
  let statefulMoves = 0;
  const machines: Machine[] = [];
  const planes: ControlPlane[] = [];
  const cluster: Cluster = {
    world,
    mutation,
    machines,
    controlPlanes: planes,
    kube: createKubernetes(world.nodes.map(({ index }) => `n${index}`)),
    reachesApi: ({ side }: Node) =>
      planes.filter(({ machine }) => machine.isOn && machine.frozenUntil <= events.now && machine.node.side === side)
        .length *
        2 >
      controlPlanes,
    onStart: ({ name, isStateful }, machine) => {
      if (!isStateful) return;
      if (name !== `db-${machine.name}`) statefulMoves++;
      const other = machines.find((each) => each !== machine && [...each.running.values()].includes(name));
      if (other !== undefined) violations.add(`${name} runs on ${other.name} and ${machine.name}`);
    },
    onMove: ({ name, healthySince }) => {
      if (events.now - healthySince > healthyAfterMs) violations.add(`a Pod leaves the healthy node ${name}`);
    },
  };
  machines.push(...world.nodes.map((node) => createMachine(node, dice.chance(0.85), cluster)));
  planes.push(...machines.slice(0, controlPlanes).map((machine) => createControlPlane(machine, cluster)));
  for (const node of world.nodes) world.start(node);
  for (let at = 15_000; at < faultsUntil - 20_000; at += dice.between(5_000, 70_000))
    events.at(at, () => cause(cluster));

  for (let at = 0; at <= faultsUntil + healedAfter; at += 500) {
    events.runUntil(at);
    for (const plane of planes) plane.tick();
    if (at % 1_000 !== 0) continue;
    for (const machine of machines) machine.tick();
    if (world.nodes.some(cluster.reachesApi)) cluster.kube.reconcile(at, dice.pick);
  }
  const running = new Set(machines.flatMap((machine) => [...machine.running.values()]));
  if (running.size < 2 * nodes) violations.add("not all Pods run in the end");
  if (machines.some(({ name }) => cluster.kube.stateOf(name).isTainted)) violations.add("a node stays out of service");
  return { violations: [...violations], statefulMoves };
}

const faults = ["power", "power", "partition", "partition", "freeze", "k8sd", "guard", "overload", "clock"] as const;

/** Causes a fault that ends by `faultsUntil`. */
function cause({ world, machines }: Cluster): void {
  const { events, dice } = world;
  const machine = dice.pick(machines);
  const { node } = machine;
  // Many faults end around the deadlines.
  const lastsMs = Math.min(
    dice.pick([dice.between(1_000, 150_000), dice.between(25_000, 45_000), dice.between(70_000, 85_000)]),
    faultsUntil - events.now,
  );
  const end = events.now + lastsMs;
  const cutOff = (): void => {
    const cut = new Set([node, ...world.nodes.filter(() => dice.chance(0.2))]);
    world.split((each) => (cut.has(each) ? 1 : 0));
    events.at(end, () => world.split(() => 0));
  };
  switch (dice.pick(faults)) {
    case "power":
      machine.cutPower();
      events.at(end, machine.boot);
      break;
    case "partition":
      cutOff();
      break;
    case "freeze":
      machine.frozenUntil = end;
      world.pause(node, lastsMs);
      break;
    case "k8sd":
      if (dice.chance(0.5)) world.crash(node);
      else world.leave(node, () => {});
      events.at(end + 2_000, () => {
        if (machine.isOn && node.core === undefined) world.start(node);
      });
      break;
    case "guard":
      machine.guardPausedUntil = end;
      if (dice.chance(0.5)) cutOff();
      break;
    case "overload":
      machine.slowMs = 4_000;
      for (let at = events.now; at < end; at += 9_000)
        events.at(at, () => world.pause(node, dice.between(2_000, 8_000)));
      events.at(end, () => Object.assign(machine, { slowMs: 0 }));
      break;
    default:
      world.jumpClock(node, dice.between(-3_600_000, 3_600_000));
  }
}

/** Returns the violations of each seed that failed. */
export function runFailoverSeeds(seeds: readonly number[], mutation?: Mutation): Outcome {
  const outcomes = seeds.map((seed) => ({ seed, ...runFailover(seed, mutation) }));
  return {
    violations: outcomes.flatMap(({ seed, violations }) => violations.map((each) => `seed ${seed}: ${each}`)),
    statefulMoves: outcomes.reduce((sum, { statefulMoves }) => sum + statefulMoves, 0),
  };
}
