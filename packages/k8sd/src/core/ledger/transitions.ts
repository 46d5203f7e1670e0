import { AppError } from "@k8sd/lib/app-error.ts";
import type { MemberState, StoredMember } from "./records.ts";

/** All allowed state changes. A node whose join failed before it set anything up is removed directly. */
export const transitions: Readonly<Record<MemberState, readonly MemberState[]>> = {
  reserved: ["joining", "removed"],
  joining: ["active", "leaving", "removed"],
  active: ["leaving"],
  leaving: ["removed"],
  removed: ["reserved"],
};

export function moved(member: StoredMember, to: MemberState, at: number): StoredMember {
  if (transitions[member.state].includes(to)) return { ...member, state: to, changedAt: at };
  throw new AppError("conflict", `cannot make node ${member.name} ${to}: it is ${member.state}`, {
    details: { node: member.id },
  });
}

/** The record of a removed member, without its Pod subnet. */
export function tombstone(member: StoredMember, at: number): StoredMember {
  const { podSubnetIndex: _free, removal: _over, ...rest } = moved(member, "removed", at);
  return rest;
}
