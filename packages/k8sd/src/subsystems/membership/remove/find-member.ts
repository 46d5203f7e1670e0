import { normalizeAddress } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";

/**
 * Finds a member by name, ID or address, with or without a port, in any letter case. When several members had the same
 * name or address over time, returns the present one.
 * @returns undefined when no such member ever existed
 */
export function findMember(members: readonly MemberRecord[], who: string): MemberRecord | undefined {
  const wanted = normalizeAddress(who);
  const named = members.filter(({ id, name }) => name === wanted || id === wanted);
  const addressed = members.filter(
    ({ addresses, k8sdAddress }) =>
      normalizeAddress(k8sdAddress) === wanted || addresses.some((address) => normalizeAddress(address) === wanted),
  );
  const found = named.length > 0 ? named : addressed;
  const present = found.filter(({ state }) => state !== "removed");
  if (present.length > 1) {
    const names = present.map(({ name, id }) => `${name} (${id})`).join(", ");
    throw new AppError("invalid", `cannot choose between several nodes with ${JSON.stringify(who)}: ${names}`, {
      field: "name",
      remedy: "Use the name or ID of one of them.",
    });
  }
  return present[0] ?? found[0];
}
