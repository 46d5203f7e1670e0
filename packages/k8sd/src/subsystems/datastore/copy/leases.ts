import { bulkCallOptions } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, Op } from "@k8sd/datastore/client/datastore.ts";
import { chunks, forEachParallel, maxOps } from "./batches.ts";
import type { ListedKey } from "./digests.ts";
import type { LeaseLife, StoreAccess } from "./store-access.ts";

export interface LeaseCopier {
  /** Grants the lease unless it exists; to be called before it is attached to a key. */
  ensure(lease: bigint): Promise<void>;
  granted(): number;
}

/** Minimum TTL: a lease that expired in the copy alone would make the two differ. */
const copySeconds = 30;
/** A busy cluster has thousands of leases for its events; parallel grants share an fsync. */
const grantsInFlight = 64;
const writesInFlight = 4;

/**
 * Grants the source's leases in the target, under the same IDs.
 * @param leases default: all that the source has
 */
export async function copyLeases(
  source: StoreAccess,
  target: StoreAccess,
  signal: AbortSignal,
  leases?: readonly bigint[],
): Promise<LeaseCopier> {
  const known = new Map<bigint, Promise<void>>();
  const copy = async (lease: bigint) =>
    target.grant(lease, ttlInCopy(await source.lifeOf(lease, bulkCallOptions(signal))), bulkCallOptions(signal));
  const grant = (lease: bigint): Promise<void> => {
    const granted = known.get(lease) ?? copy(lease);
    known.set(lease, granted);
    return granted;
  };
  await forEachParallel(grantsInFlight, leases ?? (await source.leases(bulkCallOptions(signal))), grant);
  return {
    // A lease that expired after the last revision still has keys there; in the copy it expires a second later.
    ensure: grant,
    granted: () => known.size,
  };
}

/** Attaches the source's leases to keys that were copied without. */
export async function attachLeases(
  listed: readonly ListedKey[],
  leases: LeaseCopier,
  target: Datastore,
  signal: AbortSignal,
): Promise<void> {
  const leased = listed.filter(({ lease }) => lease !== 0n);
  await forEachParallel(writesInFlight, chunks(leased, maxOps), async (part) => {
    for (const { lease } of part) await leases.ensure(lease);
    const success = part.map(({ key, lease }): Op => ({ op: "lease", key, lease }));
    await target.txn({ success }, bulkCallOptions(signal));
  });
}

/**
 * The TTL of a lease in the copy, which is also the TTL after each renewal. Clients renew in the first half of the TTL: such a
 * lease keeps its full TTL, or it would expire between two renewals. Others keep their remaining time, but enough to outlast the
 * copy.
 */
export function ttlInCopy({ secondsLeft, grantedSeconds }: LeaseLife): number {
  if (secondsLeft * 2 >= grantedSeconds) return Math.max(grantedSeconds, 1);
  return Math.max(secondsLeft, Math.min(grantedSeconds, copySeconds), 1);
}
