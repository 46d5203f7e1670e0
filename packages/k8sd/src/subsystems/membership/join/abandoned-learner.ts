import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";
import { peerUrl } from "../../../core/node/datastore-spec.ts";

export interface AroundLearner {
  readonly members: readonly Pick<MemberRecord, "name" | "role" | "state" | "addresses">[];
  readonly etcd: readonly ListedMember[];
  readonly peerPort: number;
  /** Name of the joining node. */
  readonly self: string;
}

/**
 * True for an etcd learner that no member owns. After a recovery, a member with a new address returns as a learner at
 * that address, and etcd knows its name only once it runs. So while such a member is missing, the learner may belong to
 * it.
 */
export function isAbandonedLearner(learner: ListedMember, { members, etcd, peerPort, self }: AroundLearner): boolean {
  const present = members.filter(({ state }) => state !== "removed" && state !== "leaving");
  const others = etcd.filter(({ id }) => id !== learner.id);
  const isAt = (member: ListedMember, addresses: readonly string[]): boolean =>
    addresses.some((address) => member.peerUrls.includes(peerUrl(address, peerPort)));
  if (present.some(({ addresses }) => isAt(learner, addresses))) return false;
  const missing = present.filter(
    ({ name, role, state, addresses }) =>
      name !== self &&
      role === "control-plane" &&
      state === "active" &&
      !others.some((member) => member.name === name || isAt(member, addresses)),
  );
  return !missing.some(({ name }) => learner.name === "" || learner.name === name);
}
