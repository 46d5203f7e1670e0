import type { Node as KubeNode } from "@k8sd/k8sd/core/kube/resources.ts";
import { type Case, planFailover, type Step } from "@k8sd/k8sd/subsystems/failover/plan.ts";
import { areMostMissed, findDead, type Judged, type Verdict } from "@k8sd/k8sd/subsystems/failover/verdicts.ts";
import { createWitness, type View } from "@k8sd/k8sd/subsystems/failover/witness.ts";
import type { Machine, Surroundings } from "./machine.ts";

export interface Cluster extends Surroundings {
  readonly machines: readonly Machine[];
  readonly controlPlanes: readonly ControlPlane[];
  /** Called when a Pod is deleted from a machine, or taken out of its Services. */
  onMove(from: Machine): void;
}

export interface ControlPlane {
  readonly machine: Machine;
  /** Undefined while its k8sd does not run. */
  view(): View | undefined;
  /** Called several times a second. */
  tick(): void;
}

/** Makes the daemon's decisions with its own functions. Only the controllers' input and output are modelled. */
export function createControlPlane(machine: Machine, cluster: Cluster): ControlPlane {
  const { world, kube, machines, mutation } = cluster;
  const { events, dice } = world;
  const { node } = machine;
  const members = machines.map(
    ({ node: { id, controlPlane }, name }): Judged => ({
      id,
      name,
      role: controlPlane ? "control-plane" : "worker",
      state: "active",
    }),
  );
  const machineOf = (id: string): Machine => machines.find((each) => each.node.id === id) as Machine;
  const newProcess = () => ({
    core: node.core,
    witness: createWitness({ liveness: () => node.core?.detector.view(), elapsed: machine.elapsed }),
    cases: new Map<string, Case>(),
  });
  let own = newProcess();

  function view(): View | undefined {
    if (node.core === undefined || node.pausedUntil > events.now) return undefined;
    if (own.core !== node.core) own = newProcess();
    return own.witness.view();
  }

  function probe(id: string): void {
    const { witness } = own;
    const target = machineOf(id);
    const isLost = [0, 1, 2, 3].every(() => dice.chance(2 * world.options.loss));
    const responds =
      target.isOn &&
      target.node.side === node.side &&
      !isLost &&
      (mutation !== "trusts the mesh alone" || target.node.core !== undefined);
    events.at(Math.max(events.now + (responds ? 10 : 1_000), node.pausedUntil), () => witness.probed(id, responds));
  }

  function execute(step: Step, target: Machine, read: KubeNode): void {
    const { name } = target;
    if (step.kind === "mark-node") kube.change(name, { isReady: false }, read);
    if (step.kind === "begin-fencing") kube.change(name, { fencing: String(dice.next()) }, read);
    if (step.kind === "taint-node") kube.change(name, { isTainted: true }, read);
    for (const { metadata } of "pods" in step ? step.pods : []) {
      const pod = kube.pods.get(metadata?.uid ?? "");
      if (pod === undefined) continue;
      cluster.onMove(target);
      if (step.kind === "withdraw-pods") pod.isReady = false;
      if (step.kind === "replace-pods") pod.isTerminating = true;
      if (step.kind === "delete-pods") kube.pods.delete(pod.uid);
    }
  }

  function failOver(verdict: Verdict): void {
    const { cases } = own;
    const target = machineOf(verdict.id);
    const begunAt = events.now;
    machine.call(
      () => ({ pods: kube.readPods(target.name), node: kube.readNode(target.name) }),
      (read) => {
        // The controller's deadline.
        if (events.now - begunAt > 10_000 || cases !== own.cases) return;
        const facts = { level: "fenced", verdict, ...read, now: machine.elapsed() } as const;
        const { steps, remember } = planFailover(facts, cases.get(verdict.id));
        const hurries = mutation === "does not wait for the deadline" && remember.fencing;
        cases.set(
          verdict.id,
          hurries ? { ...remember, fencing: { ...hurries, seenAt: hurries.seenAt - 5_000 } } : remember,
        );
        for (const step of steps) machine.call(() => execute(step, target, read.node));
      },
    );
  }

  function release({ id, name }: Judged): void {
    const read = kube.readNode(name);
    const pods = kube.readPods(name);
    const step: Step = { kind: "delete-pods", pods };
    if (pods.length > 0) machine.call(() => execute(step, machineOf(id), read));
    else machine.call(() => kube.change(name, { isTainted: false, fencing: undefined }, read));
  }

  function tick(): void {
    const seen = view();
    if (seen === undefined) return;
    for (const id of own.witness.due()) probe(id);
    for (const id of own.cases.keys()) if (!seen.has(id)) own.cases.delete(id);
    const states = node.core?.detector.view();
    const alive = members.filter(({ id }) => states?.get(id)?.state === "alive");
    if (cluster.reachesApi(node)) for (const each of alive) if (kube.stateOf(each.name).isTainted) release(each);
    if (areMostMissed(members, alive)) own.cases.clear();
    else if (seen.size > 0) {
      const views = cluster.controlPlanes.flatMap((other) => {
        const told = other.machine.node.side === node.side ? other.view() : undefined;
        return told === undefined ? [] : [[other.machine.node.id, told] as const];
      });
      for (const verdict of findDead(members, new Map(views))) if (seen.has(verdict.id)) failOver(verdict);
    }
  }

  return { machine, view, tick };
}
