import type { KnownMember } from "./roster.ts";

/**
 * Nodes that join within this time of each other count as joining together. Shorter than `newcomerMs` of the detector,
 * which waits for them.
 */
const maxMs = 60_000;
/** Time that a join and the first minute of its mesh take on two cores. */
const perNodeMs = 1_500;
/** This many nodes can start at once. */
const unnoticed = 3;

/**
 * Milliseconds that a node waits after its join before it starts its mesh. When many nodes join at once on machines
 * that share processors, the first minute of each mesh would slow down the other joins, so each node waits for the
 * others and then a random time. Control planes do not wait, because others join through them, and neither do nodes
 * that were members before.
 *
 * @param random uniform in [0, 1)
 */
export function meshStartDelay(self: string, members: readonly KnownMember[], now: number, random: number): number {
  const own = members.find(({ id }) => id === self);
  if (own === undefined || own.role !== "worker" || own.changedAt + maxMs < now) return 0;
  const others = members.filter(
    ({ id, state, changedAt }) =>
      id !== self &&
      (state === "reserved" || state === "joining" || (state === "active" && changedAt > own.changedAt - maxMs)),
  ).length;
  return others <= unnoticed ? 0 : Math.min(maxMs, perNodeMs * others) * (0.5 + random / 2);
}
