import type { Liveness } from "../../../core/mesh/member-table.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";

/** How long a control plane has seen members dead without interruption, in milliseconds by member ID. */
export type DeadView = ReadonlyMap<string, number>;

export interface LongDeadInput {
  readonly members: readonly Pick<KnownMember, "id" | "name" | "role" | "state">[];
  /** By the ID of the reporting control plane. Control planes that do not answer are absent. */
  readonly views: ReadonlyMap<string, DeadView>;
  readonly afterMs: number;
}

export interface LongDead {
  readonly id: string;
  readonly name: string;
  readonly deadMs: number;
}

/**
 * Finds the members that may be removed, the longest dead first. A majority of the control planes, dead ones included, must have seen each dead for the
 * whole time. While another member joins or leaves, or when most members are dead, no member is removed: that is not
 * the failure of a single node. The removal itself checks etcd's quorum.
 */
export function findLongDead({ members, views, afterMs }: LongDeadInput): readonly LongDead[] {
  if (members.some(({ role, state }) => state === "leaving" || (role === "control-plane" && isComing(state)))) {
    return [];
  }
  const active = members.filter(({ state }) => state === "active");
  const controlPlanes = active.filter(({ role }) => role === "control-plane");
  const needed = Math.floor(controlPlanes.length / 2) + 1;
  const seen = active.flatMap(({ id, name }) => {
    const times = controlPlanes.flatMap((observer) =>
      observer.id === id ? [] : (views.get(observer.id)?.get(id) ?? []),
    );
    // The shortest time that a majority has seen.
    const agreed = times.toSorted((a, b) => b - a)[needed - 1];
    return agreed === undefined ? [] : [{ id, name, deadMs: agreed }];
  });
  if (seen.length * 2 > active.length) return [];
  return seen.filter(({ deadMs }) => deadMs >= afterMs).toSorted((a, b) => b.deadMs - a.deadMs);
}

function isComing(state: KnownMember["state"]): boolean {
  return state === "reserved" || state === "joining";
}

export interface DeadWatchDeps {
  /** Undefined without a mesh. */
  readonly liveness: () => ReadonlyMap<string, Liveness> | undefined;
  /** Milliseconds of a monotonic clock: setting the system time must not make a node dead for days. */
  readonly elapsed: () => number;
}

/** Measures how long this node has seen others dead. A restart resets the time, so a start never causes a removal. */
export interface DeadWatch {
  /** Reads the mesh. Has to run often enough that a node cannot return and disappear in between. */
  look(): DeadView;
}

export function createDeadWatch({ liveness, elapsed }: DeadWatchDeps): DeadWatch {
  let since: ReadonlyMap<string, number> = new Map();
  return {
    look: () => {
      const now = elapsed();
      // "left" is a node whose k8sd stopped, which is as absent as a dead one.
      const dead = [...(liveness() ?? [])].flatMap(([id, { state }]) =>
        state === "dead" || state === "left" ? [id] : [],
      );
      since = new Map(dead.map((id) => [id, since.get(id) ?? now]));
      return new Map([...since].map(([id, at]) => [id, now - at]));
    },
  };
}
