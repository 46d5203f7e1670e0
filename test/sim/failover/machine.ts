import { hasWatchdog as promised } from "@k8sd/k8sd/subsystems/failover/fence/marks.ts";
import { isPermitValid, renewalBy, watchdogMs } from "@k8sd/k8sd/subsystems/failover/fence/permit.ts";
import type { Node, World } from "../world.ts";
import type { Kubernetes, PodState } from "./kubernetes.ts";

/** A fault in the design, to prove that the checks detect it. */
export type Mutation =
  | "trusts the mesh alone"
  | "does not wait for the deadline"
  | "has no watchdog"
  | "starts kubelet without a permit";

export interface Surroundings {
  readonly world: World;
  readonly kube: Kubernetes;
  readonly mutation: Mutation | undefined;
  /** True when a request of this node reaches a datastore with a quorum. */
  reachesApi(node: Node): boolean;
  onStart(pod: PodState, machine: Machine): void;
}

/** A machine with a kernel, a kubelet and a guard. Its k8sd is the world's node. */
export interface Machine {
  readonly node: Node;
  readonly name: string;
  isOn: boolean;
  /** Until then no process runs, but the kernel does. */
  frozenUntil: number;
  guardPausedUntil: number;
  /** Delays the responses of the API to this machine. */
  slowMs: number;
  /** Names of the running Pods, by UID. */
  readonly running: Map<string, string>;
  /** Since then its kubelet has run and reached the API. */
  healthySince: number;
  /** Milliseconds of its own clock, which runs up to two percent fast or slow. */
  elapsed(): number;
  boot(): void;
  cutPower(): void;
  /** Runs `use` with the result of `work`, unless the request is lost. Both happen later, and `use` only in this boot. */
  call<T>(work: () => T, use?: (result: T) => void): void;
  /** Called every second. */
  tick(): void;
}

export function createMachine(node: Node, hasWatchdog: boolean, around: Surroundings): Machine {
  const { world, kube, mutation } = around;
  const { events, dice } = world;
  const name = `n${node.index}`;
  const rate = dice.between(0.98, 1.02);
  let boots = 0;
  let renewedAt = 0;
  let hasPermit = true;
  let keptAliveAt: number | undefined;
  let ticks = dice.whole(0, 9);

  function runKubelet(): void {
    if (!around.reachesApi(node)) return;
    const bound = kube.podsOn(name);
    for (const uid of machine.running.keys())
      if (kube.pods.get(uid)?.isTerminating !== false) machine.running.delete(uid);
    for (const pod of bound) {
      if (pod.isTerminating) kube.pods.delete(pod.uid);
      else if (!machine.running.has(pod.uid)) {
        around.onStart(pod, machine);
        machine.running.set(pod.uid, pod.name);
        pod.isReady = true;
      }
    }
    if (ticks % 10 !== 0) return;
    kube.stateOf(name).heartbeatAt = events.now;
    if (!kube.stateOf(name).isReady) kube.change(name, { isReady: true });
    for (const pod of bound) pod.isReady = true;
  }

  function renew(): void {
    const startedAt = machine.elapsed();
    machine.call(
      () => kube.readNode(name),
      (read) => {
        const renewal = renewalBy(read);
        if (renewal !== "contested") renewedAt = renewal === "renewed" ? startedAt : Number.NEGATIVE_INFINITY;
        if (renewal === "revoked" || (renewal === "renewed" && promised(read))) return;
        machine.call(
          () => kube.change(name, { hasPromise: true, fencing: undefined }, read),
          (isWritten) => {
            if (isWritten) renewedAt = Math.max(renewedAt, startedAt);
          },
        );
      },
    );
  }

  function runGuard(): void {
    hasPermit = isPermitValid(machine.elapsed() - renewedAt);
    if (!hasPermit) machine.running.clear();
    keptAliveAt = machine.elapsed();
    if (ticks % 5 === 0) renew();
  }

  const machine: Machine = {
    node,
    name,
    isOn: true,
    frozenUntil: 0,
    guardPausedUntil: 0,
    slowMs: 0,
    running: new Map(),
    healthySince: 0,
    elapsed: () => events.now * rate,

    boot: () => {
      if (machine.isOn) return;
      Object.assign(machine, { isOn: true, frozenUntil: 0, guardPausedUntil: events.now + dice.between(0, 10_000) });
      [renewedAt, hasPermit] = [
        Number.NEGATIVE_INFINITY,
        !hasWatchdog || mutation === "starts kubelet without a permit",
      ];
      const boot = boots;
      events.at(events.now + dice.between(1_000, 8_000), () => {
        if (boot === boots && node.core === undefined) world.start(node);
      });
    },

    cutPower: () => {
      boots++;
      [machine.isOn, keptAliveAt] = [false, undefined];
      machine.running.clear();
      world.crash(node);
    },

    call: (work, use) => {
      const boot = boots;
      const delay = (): number => dice.between(1, 50 + machine.slowMs);
      events.at(events.now + delay(), () => {
        if (!around.reachesApi(node)) return;
        const result = work();
        const respond = (): void => {
          if (boot !== boots) return;
          if (machine.frozenUntil > events.now) events.at(machine.frozenUntil, respond);
          else use?.(result);
        };
        events.at(events.now + delay(), respond);
      });
    },

    tick: () => {
      ticks++;
      if (keptAliveAt !== undefined && machine.elapsed() - keptAliveAt > watchdogMs && mutation !== "has no watchdog") {
        machine.cutPower();
        events.at(events.now + dice.between(5_000, 90_000), machine.boot);
      }
      const runs = machine.isOn && machine.frozenUntil <= events.now;
      if (runs && hasWatchdog && machine.guardPausedUntil <= events.now) runGuard();
      if (runs && hasPermit) runKubelet();
      if (!runs || !hasPermit || !around.reachesApi(node)) machine.healthySince = events.now;
    },
  };
  return machine;
}
