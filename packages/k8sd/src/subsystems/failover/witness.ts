import type { Evidence } from "@k8sd/api-types";
import type { Liveness } from "../../core/mesh/member-table.ts";

/** What one control plane holds against other members, by their ID. */
export type View = ReadonlyMap<string, Evidence>;

export interface WitnessDeps {
  /** Undefined without a mesh. */
  readonly liveness: () => ReadonlyMap<string, Pick<Liveness, "state">> | undefined;
  /** Milliseconds of a monotonic clock. */
  readonly elapsed: () => number;
}

/**
 * Tells dead machines from those on which only k8sd is down. The mesh cannot, so the kernel of each member that it misses is
 * probed too.
 */
export interface Witness {
  /** Returns the members whose machine is to be probed now. Each needs a call of `probed`. */
  due(): readonly string[];
  probed(id: string, responded: boolean): void;
  /** Milliseconds until `due` or `view` may have more, unless the mesh changes or a probe ends. */
  pauseMs(): number;
  view(): View;
}

interface Machine {
  /** True once it has responded while the member was alive. Otherwise a firewall may drop the probes, and silence proves nothing. */
  isReachable: boolean;
  dueAt: number;
  state: Liveness["state"];
  absence: Absence | undefined;
}

interface Absence {
  /** Probes in a row without a response. Counted instead of timed, because this process may be paused. */
  misses: number;
  /** True when the machine has outlived its k8sd. */
  hasResponded: boolean;
  /** When the member was first missed, or its machine was last silent. */
  since: number;
}

/** A probe takes a second. A long outage of k8sd gives packet loss many chances, so it needs more misses. */
const missesNeeded = { atOnce: 2, later: 10 } as const;
/** Longer than Kubernetes takes to notice a silent kubelet, and than most machines take from their kernel's start to k8sd's. */
const hungMs = 60_000;
const intervalMs = { silent: 1_000, responding: 5_000, unreachable: 60_000 } as const;
/** Limits the probes of live members, which are all due when the mesh starts. */
const maxRoutineProbes = 16;

const isSilent = ({ isReachable, absence }: Machine): boolean =>
  isReachable && absence !== undefined && absence.misses >= missesNeeded[absence.hasResponded ? "later" : "atOnce"];

export function createWitness({ liveness, elapsed }: WitnessDeps): Witness {
  const machines = new Map<string, Machine>();
  const probing = new Map<string, Absence | undefined>();

  function follow(): void {
    const states = liveness();
    for (const id of machines.keys()) if (!states?.has(id)) machines.delete(id);
    for (const [id, { state }] of states ?? []) {
      if (state === "unknown") continue;
      const machine = machines.get(id) ?? { isReachable: false, dueAt: 0, state, absence: undefined };
      machines.set(id, machine);
      machine.state = state;
      if ((state === "alive") === (machine.absence === undefined)) continue;
      // A suspect is probed already, so that the evidence is there when the mesh declares it dead.
      machine.absence = state === "alive" ? undefined : { misses: 0, hasResponded: false, since: elapsed() };
      machine.dueAt = 0;
    }
  }

  function waiting(): readonly (readonly [string, Machine])[] {
    const hasRoom = probing.size < maxRoutineProbes;
    return [...machines].filter(
      ([id, { absence, isReachable }]) =>
        !probing.has(id) && (absence === undefined ? hasRoom && !isReachable : isReachable),
    );
  }

  function evidenceOf(machine: Machine): Evidence | undefined {
    const { state, absence } = machine;
    if (absence === undefined || state === "suspect") return undefined;
    if (isSilent(machine)) return "silent";
    // A member that has left was stopped on purpose, and its Pods may still run.
    return state === "dead" && elapsed() - absence.since >= hungMs ? "hung" : undefined;
  }

  return {
    due: () => {
      follow();
      const due: string[] = [];
      for (const [id, { absence, dueAt }] of waiting()) {
        if (dueAt > elapsed() || (absence === undefined && probing.size >= maxRoutineProbes)) continue;
        probing.set(id, absence);
        due.push(id);
      }
      return due;
    },

    probed: (id, responded) => {
      const [machine, absence] = [machines.get(id), probing.get(id)];
      probing.delete(id);
      follow();
      // The member came or went during the probe.
      if (machine === undefined || machine.absence !== absence) return;
      if (absence === undefined) {
        machine.isReachable = responded;
        machine.dueAt = elapsed() + intervalMs.unreachable;
      } else if (responded) {
        machine.absence = { misses: 0, hasResponded: true, since: isSilent(machine) ? elapsed() : absence.since };
        machine.dueAt = elapsed() + intervalMs.responding;
      } else {
        absence.misses++;
        machine.dueAt = elapsed() + (isSilent(machine) ? intervalMs.silent : 0);
      }
    },

    pauseMs: () => {
      const isAnyAbsent = [...machines.values()].some(({ absence }) => absence !== undefined);
      const pauses = waiting().map(([, { dueAt }]) => dueAt - elapsed());
      return Math.max(0, Math.min(...pauses, ...(isAnyAbsent ? [intervalMs.responding] : [])));
    },

    view: () => {
      follow();
      return new Map(
        [...machines].flatMap(([id, machine]) => {
          const evidence = evidenceOf(machine);
          return evidence === undefined ? [] : [[id, evidence] as const];
        }),
      );
    },
  };
}
