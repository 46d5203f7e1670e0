import { isDeepStrictEqual } from "node:util";
import type { Claim } from "../../../core/ledger/records.ts";
import { memberKey, nameKey, podSubnetKey, type StoredMember } from "../../../core/ledger/records.ts";
import type { Guard, Stored, Write } from "../../../core/ledger/store.ts";
import { type StoredToken, tokenKey, withHold } from "../../../core/ledger/token-rules.ts";

export interface ReservationParts {
  /** The node's tombstone from an earlier membership. */
  readonly before: Stored<StoredMember> | undefined;
  readonly token: StoredToken;
  readonly podSubnetIndex: number;
  readonly at: number;
  readonly heldUntil: number;
}

export interface ReservationTransaction {
  readonly member: StoredMember;
  readonly guards: readonly Guard[];
  readonly writes: readonly Write[];
}

/** Reserves a node's record, name, Pod subnet and token in one transaction. */
export function reservationFor(
  claim: Claim,
  { before, token, podSubnetIndex, at, heldUntil }: ReservationParts,
): ReservationTransaction {
  const { nodeId, name, role, publicKeyFingerprint, meshPeer, addresses, k8sdAddress, versions } = claim;
  const member: StoredMember = {
    id: nodeId,
    name,
    publicKeyFingerprint,
    ...(meshPeer === undefined ? {} : { meshPeer }),
    addresses,
    k8sdAddress,
    ...(claim.publicAddress === undefined ? {} : { publicAddress: claim.publicAddress }),
    role,
    state: "reserved",
    incarnation: (before?.value.incarnation ?? 0) + 1,
    versions,
    podSubnetIndex,
    token: token.value.id,
    changedAt: at,
  };
  return {
    member,
    guards: [
      { key: memberKey(nodeId), seen: before },
      { key: nameKey(name), seen: undefined },
      { key: podSubnetKey(podSubnetIndex), seen: undefined },
      { key: tokenKey(token.value.id), seen: token },
    ],
    writes: [
      { key: memberKey(nodeId), value: member },
      { key: nameKey(name), value: nodeId },
      { key: podSubnetKey(podSubnetIndex), value: nodeId },
      { key: tokenKey(token.value.id), value: withHold(token.value, nodeId, heldUntil) },
    ],
  };
}

/** Updates the addresses and versions of a member that requests its reservation again. */
export function asClaimed(member: StoredMember, claim: Claim): StoredMember {
  const { addresses, k8sdAddress, publicAddress, meshPeer, versions } = claim;
  const { publicAddress: _former, ...rest } = member;
  const next = {
    ...rest,
    addresses,
    k8sdAddress,
    versions,
    ...(publicAddress === undefined ? {} : { publicAddress }),
    ...(meshPeer === undefined ? {} : { meshPeer }),
  };
  return isDeepStrictEqual(next, member) ? member : next;
}
