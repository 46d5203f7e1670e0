import type { Datastore, KeyValue, Revision } from "@k8sd/datastore/client/datastore.ts";
import { chunks, type Write, writeAll } from "./batches.ts";
import { type ListedKey, readKeys } from "./digests.ts";

interface CopyKeysOptions {
  readonly source: Datastore;
  readonly target: Datastore;
  /** The source's revision; 0: the current one. */
  readonly revision: Revision;
  readonly signal: AbortSignal;
  readonly progress?: ((copied: number, total: number) => void) | undefined;
}

/** Values have up to 1.5 MiB. */
const readAtOnce = 50;

/** Copies keys in the order of their latest changes, which the copy keeps. */
export async function copyKeys(
  keys: readonly ListedKey[],
  { source, target, revision, signal, progress }: CopyKeysOptions,
): Promise<void> {
  let copied = 0;
  for (const part of chunks(
    keys.toSorted((a, b) => a.modRevision - b.modRevision),
    readAtOnce,
  )) {
    const read = await readKeys(source, part, revision, signal);
    await writeAll(target, read.map(withoutLease), signal);
    copied += part.length;
    progress?.(copied, keys.length);
  }
}

/** Leases are copied at the end, because they are not renewed in the copy and would expire. */
const withoutLease = ({ key, value }: KeyValue): Write => ({ key, value });
