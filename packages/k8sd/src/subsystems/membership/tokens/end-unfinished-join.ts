import { AppError } from "@k8sd/lib/app-error.ts";
import { releaseKeys } from "../../../core/ledger/ledger.ts";
import { memberKey, type StoredMember } from "../../../core/ledger/records.ts";
import { type Guard, type LedgerStore, untilSwapped, type Write } from "../../../core/ledger/store.ts";
import { type JoinTokenRecord, staleHolds, tokenKey, withoutHold } from "../../../core/ledger/token-rules.ts";
import { moved, tombstone } from "../../../core/ledger/transitions.ts";

export interface ReservationRelease {
  readonly nodeId: string;
  /** released: the node has undone its join. expired: the node may have left something behind. */
  readonly why: "released" | "expired";
  readonly at: number;
  /** Default: the token that the member joined with. */
  readonly token?: string;
  /** Releases only the reservation that was held until this time, not a later one of the same node. */
  readonly heldUntil?: number;
}

/**
 * Ends an unfinished join and releases its use of the token. Also releases the name and the Pod subnet, unless the node may have
 * left something behind.
 * @returns false when there was nothing to release
 */
export async function releaseReservation(
  store: LedgerStore,
  order: ReservationRelease,
  signal: AbortSignal,
): Promise<boolean> {
  const { nodeId, why, at, heldUntil } = order;
  return untilSwapped("release a reservation", signal, async (abort) => {
    const key = memberKey(nodeId);
    const member = await store.read<StoredMember>(key, abort);
    const tokenId = order.token ?? member?.value.token;
    const held = tokenId === undefined ? undefined : tokenKey(tokenId);
    const token = held === undefined ? undefined : await store.read<JoinTokenRecord>(held, abort);
    if (why === "expired" && (token === undefined || !staleHolds(token.value, at).includes(nodeId))) return false;
    if (heldUntil !== undefined && token?.value.holds[nodeId] !== heldUntil) return false;
    const guards: Guard[] = [{ key, seen: member }];
    const writes: Write[] = [];
    if (held !== undefined && token !== undefined && nodeId in token.value.holds) {
      guards.push({ key: held, seen: token });
      writes.push({ key: held, value: withoutHold(token.value, nodeId) });
    }
    if (member !== undefined && member.value.token === tokenId) writes.push(...ending(member.value, why, at));
    if (writes.length === 0) return false;
    return (await store.swap(guards, writes, abort)) === undefined ? undefined : true;
  });
}

function ending(member: StoredMember, why: ReservationRelease["why"], at: number): readonly Write[] {
  const key = memberKey(member.id);
  switch (member.state) {
    case "reserved":
      return [{ key, value: tombstone(member, at) }, ...releaseKeys(member)];
    case "joining":
      if (why === "expired") return [{ key, value: moved(member, "leaving", at) }];
      return [{ key, value: tombstone(member, at) }, ...releaseKeys(member)];
    case "active":
    case "leaving":
      if (why === "expired") return [];
      throw new AppError("conflict", `cannot undo the join of ${member.name}: it is ${member.state}`, {
        remedy: "Remove it with 'k8s remove-node'.",
      });
    case "removed":
      return [];
  }
}
