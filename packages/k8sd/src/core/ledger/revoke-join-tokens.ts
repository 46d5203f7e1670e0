import { type LedgerStore, untilSwapped } from "./store.ts";
import { type JoinTokenRecord, tokenKey, tokensPrefix } from "./token-rules.ts";

/**
 * Revokes join tokens, also used ones, with which a member can repeat its join. Idempotent.
 * @returns their IDs
 */
export async function revokeJoinTokens(
  store: Pick<LedgerStore, "list" | "read" | "swap">,
  at: number,
  signal: AbortSignal,
  isMeant: (token: JoinTokenRecord) => boolean = () => true,
): Promise<readonly string[]> {
  const all = await store.list<JoinTokenRecord>(tokensPrefix, signal);
  const ids = all.flatMap(({ value }) => (value.revokedAt === undefined && isMeant(value) ? [value.id] : []));
  for (const id of ids) await revokeJoinToken(store, id, at, signal);
  return ids;
}

/** @returns false when no token has this ID */
export function revokeJoinToken(
  store: Pick<LedgerStore, "read" | "swap">,
  id: string,
  at: number,
  signal: AbortSignal,
): Promise<boolean> {
  const key = tokenKey(id);
  return untilSwapped("revoke a join token", signal, async () => {
    const seen = await store.read<JoinTokenRecord>(key, signal);
    if (seen === undefined || seen.value.revokedAt !== undefined) return seen !== undefined;
    const value: JoinTokenRecord = { ...seen.value, revokedAt: at };
    return (await store.swap([{ key, seen }], [{ key, value }], signal)) === undefined ? undefined : true;
  });
}
