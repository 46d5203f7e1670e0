import type { Evidence } from "@k8sd/api-types";
import type { KnownMember } from "../../core/peers/roster.ts";
import type { View } from "./witness.ts";

export type Judged = Pick<KnownMember, "id" | "name" | "role" | "state">;

/** A member that a majority of the control planes takes for dead. */
export interface Verdict {
  readonly id: string;
  readonly name: string;
  readonly evidence: Evidence;
  /** Names of the control planes that agree. */
  readonly witnesses: readonly string[];
}

const isActive = ({ state }: Judged): boolean => state === "active";

/**
 * The majority counts dead control planes too, so that the smaller side of a partition has none.
 * @param views by the ID of the control plane; those that do not respond are absent
 */
export function findDead(members: readonly Judged[], views: ReadonlyMap<string, View>): readonly Verdict[] {
  const active = members.filter(isActive);
  const controlPlanes = active.filter(({ role }) => role === "control-plane");
  return active.flatMap(({ id, name }): Verdict[] => {
    const agreeing = controlPlanes.filter((each) => views.get(each.id)?.has(id));
    const silent = agreeing.filter((each) => views.get(each.id)?.get(id) === "silent");
    const isSilent = silent.length * 2 > controlPlanes.length;
    if (agreeing.length * 2 <= controlPlanes.length) return [];
    const witnesses = (isSilent ? silent : agreeing).map((each) => each.name);
    return [{ id, name, evidence: isSilent ? "silent" : "hung", witnesses }];
  });
}

/** That is rather a fault of the network, and the other nodes would have no room for all Pods. */
export function areMostMissed(members: readonly Judged[], alive: readonly Judged[]): boolean {
  return alive.filter(isActive).length * 2 < members.filter(isActive).length;
}

export function describeVerdict({ name, evidence, witnesses }: Verdict): string {
  const what =
    evidence === "silent" ? "neither its k8sd nor its machine responds" : "neither its k8sd nor its kubelet reports";
  return `${name} is dead: ${what} to ${witnesses.join(", ")}`;
}
