import { createHash } from "node:crypto";
import { bulkCallOptions } from "@k8sd/datastore/client/calls.ts";
import type { KeyValue, Revision } from "@k8sd/datastore/client/datastore.ts";
import { isCompacted } from "@k8sd/datastore/client/errors.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { allKeys, forEachParallel, prefixSpans, readPages } from "../../datastore/copy/batches.ts";
import { listKeys } from "../../datastore/copy/digests.ts";
import type { StoreAccess } from "../../datastore/copy/store-access.ts";
import type { SnapshotLease, SnapshotRecord } from "./records.ts";

/** The datastore's content at one revision, while it stays in service. */
export interface StoreView {
  readonly revision: Revision;
  readonly keys: number;
  /** Throws an `isCompacted` error when the revision was compacted meanwhile. */
  records(secretsJson: string): AsyncIterable<SnapshotRecord>;
}

/** With values of up to 1.5 MiB, a response has at most 30 MB. */
const readAtOnce = 20;
const readsInFlight = 4;
const leasesInFlight = 64;
/** Attempts before compactions count as too frequent. */
const attempts = 3;

/**
 * Fixes the current revision and lists its keys. Keeps each key with 40 bytes in memory, never the values.
 * @param prefixes the cluster's keys in an external datastore; default: all keys
 */
export async function viewDatastore(
  store: StoreAccess,
  signal: AbortSignal,
  prefixes?: readonly string[],
): Promise<StoreView> {
  const call = bulkCallOptions(signal);
  const [prefix = ""] = prefixes ?? [];
  const { revision } = await store.data.range({ prefix }, { countOnly: true, ...call });
  // In key order, like `contentHash`.
  const listed = await listKeys(store.data, revision, signal, prefixes && prefixSpans(prefixes));

  async function* records(secretsJson: string): AsyncGenerator<SnapshotRecord> {
    yield { kind: "secrets", json: secretsJson };
    const attached = new Set(listed.flatMap(({ lease }) => (lease === 0n ? [] : [lease])));
    const leases = await readLeases(prefixes === undefined ? await store.leases(call) : [...attached], store, signal);
    for (const lease of leases) yield { kind: "lease", ...lease };
    // A restore writes the keys in this order, which keeps the order of their revisions.
    const order = listed.map((_, index) => index);
    order.sort((a, b) => (listed[a]?.modRevision ?? 0) - (listed[b]?.modRevision ?? 0) || a - b);
    const digests: Buffer[] = new Array(listed.length);
    for await (const { part, kvs } of readAhead(order)) {
      for (const [offset, kv] of kvs.entries()) {
        digests[part[offset] ?? 0] = digestOf(kv);
        yield { kind: "key", kv };
      }
    }
    const hash = createHash("sha256");
    for (const digest of digests) hash.update(digest);
    yield { kind: "end", keys: listed.length, leases: leases.length, hash: hash.digest("hex") };
  }

  /** Requests the next keys while the caller writes these. */
  async function* readAhead(order: readonly number[]) {
    const coming: { readonly part: readonly number[]; readonly kvs: Promise<readonly KeyValue[]> }[] = [];
    for (let at = 0; at < order.length || coming.length > 0; ) {
      for (; coming.length < readsInFlight && at < order.length; at += readAtOnce) {
        const part = order.slice(at, at + readAtOnce);
        const kvs = read(part);
        // Thrown where the result is awaited, unless the caller has stopped before.
        kvs.catch(() => {});
        coming.push({ part, kvs });
      }
      const next = coming.shift();
      if (next !== undefined) yield { part: next.part, kvs: await next.kvs };
    }
  }

  async function read(part: readonly number[]): Promise<readonly KeyValue[]> {
    const success = part.map((index) => {
      const key = listed[index]?.key ?? new Uint8Array();
      return { op: "range", range: { key }, select: { revision } } as const;
    });
    const { results } = await store.data.txn({ success }, call);
    const found = results.flatMap((result) => (result.op === "range" ? result.kvs : []));
    if (found.length === part.length) return found;
    throw new AppError(
      "internal",
      `cannot take a snapshot: the datastore gave two different answers for revision ${revision}`,
    );
  }

  return { revision, keys: listed.length, records };
}

/** Repeats the work with a later revision when its revision was compacted meanwhile. */
export async function withView<T>(
  store: StoreAccess,
  signal: AbortSignal,
  work: (view: StoreView) => Promise<T>,
  prefixes?: readonly string[],
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work(await viewDatastore(store, signal, prefixes));
    } catch (error) {
      if (!isCompacted(error)) throw error;
      if (attempt < attempts) continue;
      throw new AppError(
        "conflict",
        `cannot take a snapshot: the datastore was compacted ${attempts} times before it was read`,
        { cause: error, retryable: true, remedy: "Try again when less is written, or compact less often." },
      );
    }
  }
}

/** Equal for two datastores with the same keys, values and leases. */
export async function contentHash(store: StoreAccess, signal: AbortSignal): Promise<string> {
  const { revision } = await store.data.range(allKeys, { countOnly: true, ...bulkCallOptions(signal) });
  const hash = createHash("sha256");
  for await (const page of readPages(store.data, { revision, signal })) {
    for (const kv of page) hash.update(digestOf(kv));
  }
  return hash.digest("hex");
}

/** Includes the lengths, so that different keys and values never give the same bytes. */
function digestOf({ key, value, lease }: KeyValue): Buffer {
  return createHash("sha256").update(`${key.length}:${value.length}:${lease};`).update(key).update(value).digest();
}

async function readLeases(
  ids: readonly bigint[],
  store: StoreAccess,
  signal: AbortSignal,
): Promise<readonly SnapshotLease[]> {
  const call = bulkCallOptions(signal);
  const found: SnapshotLease[] = [];
  await forEachParallel(leasesInFlight, ids, async (id) => {
    const { secondsLeft, grantedSeconds } = await store.lifeOf(id, call);
    found.push({ id, grantedSeconds, secondsLeft: Math.max(secondsLeft, 0) });
  });
  return found.sort((a, b) => (a.id < b.id ? -1 : 1));
}
