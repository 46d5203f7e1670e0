import type { LedgerStore, Write } from "./store.ts";

/** A write that ended a credential. A restore repeats it, so that the credential of an older snapshot stays invalid. */
export interface Revocation {
  readonly key: string;
  /** The record that replaced the credential; absent when the key was deleted. */
  readonly value?: unknown;
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
}

export const revocationsPrefix = "k8sd/revocations/";

/** The write together with its record, for one transaction. */
export function revoking({ key, value }: Write, at: number): readonly Write[] {
  return [
    { key, value },
    { key: revocationsPrefix + key, value: { key, value, at } satisfies Revocation },
  ];
}

/** Repeats the revocations that a restored ledger does not have. Idempotent. */
export async function repeatRevocations(
  store: Pick<LedgerStore, "list" | "write">,
  known: readonly Revocation[],
  signal: AbortSignal,
): Promise<void> {
  const restored = await store.list<Revocation>(revocationsPrefix, signal);
  const times = new Map(restored.map(({ value }) => [value.key, value.at]));
  for (const { key, value, at } of known) {
    if (at > (times.get(key) ?? 0)) await store.write(revoking({ key, value }, at), signal);
  }
}
