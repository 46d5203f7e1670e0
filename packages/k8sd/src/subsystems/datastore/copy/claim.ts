import { bulkCallOptions } from "@k8sd/datastore/client/calls.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { neededPrefixes } from "../../../core/datastore/external/etcd.ts";
import type { RevisionWrite } from "./revision.ts";

/** Marks an external datastore as the target of a migration; deleted when the migration has finished. */
export const claimKey = "k8sd/moving-in";

/** Values of the claim. Keys are deleted only under `bringing`, which requires that there were none under `looking`. */
const looking = (id: string): string => `looks ${id}`;
const bringing = (id: string): string => `brings ${id}`;

/** The write that raises the revision of a claimed datastore. */
export const claimWrite = (id: string): RevisionWrite => ({ key: claimKey, value: bringing(id), stays: true });

/**
 * Claims an external etcd without keys of a cluster. From now on everything below our prefixes belongs to this migration, and
 * other migrations are refused.
 */
export async function claim(store: Datastore, id: string, signal: AbortSignal): Promise<void> {
  if (!(await swap(store, undefined, looking(id), signal))) throw taken(await ownerOf(store, signal));
  const held = await heldBelow(store, signal);
  if (held > 1) {
    await swap(store, looking(id), undefined, signal);
    throw new AppError("conflict", `cannot copy to the datastore: it already contains ${held - 1} keys`, {
      remedy: "name an empty datastore; nothing is overwritten",
    });
  }
  if (!(await swap(store, looking(id), bringing(id), signal))) throw taken(await ownerOf(store, signal));
}

/** Deletes everything that the migration wrote, and nothing else. Idempotent. */
export async function clearClaimed(store: Datastore, id: string, signal: AbortSignal): Promise<void> {
  await swap(store, looking(id), undefined, signal);
  const compare = [{ key: claimKey, target: "value", is: "=", to: bringing(id) }] as const;
  const others = neededPrefixes.map((prefix) => ({ op: "delete", range: { prefix } }) as const);
  await store.txn({ compare, success: others }, bulkCallOptions(signal));
}

/** Ends the claim of a finished migration. Idempotent. */
export async function releaseClaim(store: Datastore, id: string, signal: AbortSignal): Promise<void> {
  await swap(store, bringing(id), undefined, signal);
}

const taken = (owner: string | undefined): AppError =>
  new AppError(
    "conflict",
    `cannot copy to the datastore: another cluster is migrating to it (${owner ?? "it has just ended"})`,
    {
      remedy: `If that migration was abandoned, delete ${claimKey} and what lies below ${neededPrefixes.join(", ")}.`,
    },
  );

async function ownerOf(store: Datastore, signal: AbortSignal): Promise<string | undefined> {
  const { kvs } = await store.range({ key: claimKey }, bulkCallOptions(signal));
  return kvs[0] && Buffer.from(kvs[0].value).toString();
}

async function heldBelow(store: Datastore, signal: AbortSignal): Promise<number> {
  let held = 0;
  for (const prefix of neededPrefixes) {
    held += (await store.range({ prefix }, { countOnly: true, ...bulkCallOptions(signal) })).count;
  }
  return held;
}

/** Compares and swaps the claim. @returns false when it has another value */
async function swap(
  store: Datastore,
  seen: string | undefined,
  next: string | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const { succeeded } = await store.txn(
    {
      compare: [
        seen === undefined
          ? { key: claimKey, target: "version", is: "=", to: 0 }
          : { key: claimKey, target: "value", is: "=", to: seen },
      ],
      success: [
        next === undefined ? { op: "delete", range: { key: claimKey } } : { op: "put", key: claimKey, value: next },
      ],
    },
    bulkCallOptions(signal),
  );
  return succeeded;
}
