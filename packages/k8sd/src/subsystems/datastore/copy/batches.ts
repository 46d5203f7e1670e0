import { bulkCallOptions } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, KeyValue, Op, RangeResult } from "@k8sd/datastore/client/datastore.ts";
import { prefixEnd } from "@k8sd/datastore/protocol/key-span.ts";

/** etcd accepts 128 operations and 1.5 MiB in one transaction. */
export const maxOps = 100;
const maxBytes = 1024 * 1024;
/** A compromise: each batch costs an fsync, and objects of Kubernetes reach 1.5 MiB. */
export const pageSize = 200;

export const allKeys = { prefix: "" } as const;

/** Half open: includes `from`, excludes `end`. */
export interface KeySpan {
  readonly from: Uint8Array;
  readonly end: Uint8Array;
}

/** etcd reads a zero byte as the end of all keys. */
export const allSpans: readonly KeySpan[] = [{ from: new Uint8Array([0]), end: new Uint8Array([0]) }];

/** The spans of these prefixes, in key order. */
export const prefixSpans = (prefixes: readonly string[]): readonly KeySpan[] =>
  prefixes
    .map((prefix) => Buffer.from(prefix))
    .sort((a, b) => a.compare(b))
    .map((from) => ({ from, end: prefixEnd(from) }));

/** A key as a string, for use in a Map. */
export const keyName = (key: Uint8Array): string => Buffer.from(key).toString("latin1");

export interface Write {
  readonly key: Uint8Array;
  /** undefined deletes the key. */
  readonly value: Uint8Array | undefined;
  readonly lease?: bigint;
}

/** The first writes of the queue that fit into one transaction. */
export function takeBatch(queue: Iterable<Write>): Write[] {
  const batch: Write[] = [];
  let bytes = 0;
  for (const write of queue) {
    bytes += write.key.length + (write.value?.length ?? 0);
    if (batch.length === maxOps || (batch.length > 0 && bytes > maxBytes)) break;
    batch.push(write);
  }
  return batch;
}

/** Writes the batch in one transaction; idempotent. */
export async function writeBatch(target: Datastore, batch: readonly Write[], signal: AbortSignal): Promise<void> {
  const success = batch.map(
    ({ key, value, lease }): Op =>
      value === undefined
        ? { op: "delete", range: { key } }
        : { op: "put", key, value, ...(lease === undefined ? {} : { lease }) },
  );
  await target.txn({ success }, bulkCallOptions(signal));
}

export async function writeAll(target: Datastore, writes: readonly Write[], signal: AbortSignal): Promise<void> {
  for (let at = 0; at < writes.length; ) {
    const batch = takeBatch(writes.slice(at, at + maxOps));
    await writeBatch(target, batch, signal);
    at += batch.length;
  }
}

/** Works on up to `most` items at a time, in no particular order. Parallel writes share an fsync. */
export async function forEachParallel<T>(
  most: number,
  items: Iterable<T>,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const waiting = items[Symbol.iterator]();
  // Starts no more work after a failure.
  let failed = false;
  const worker = async (): Promise<void> => {
    for (let next = waiting.next(); !next.done && !failed; next = waiting.next()) await work(next.value);
  };
  await Promise.all(
    Array.from({ length: most }, () =>
      worker().catch((error: unknown) => {
        failed = true;
        throw error;
      }),
    ),
  );
}

export function* chunks<T>(list: readonly T[], size: number): Generator<readonly T[]> {
  for (let at = 0; at < list.length; at += size) yield list.slice(at, at + size);
}

interface PageOptions {
  /** In key order; default: all keys. */
  readonly spans?: readonly KeySpan[];
  readonly revision?: number;
  readonly keysOnly?: boolean;
  readonly signal: AbortSignal;
}

/** Reads keys in order, page by page, and requests the next page while the caller handles one. */
export async function* readPages(store: Datastore, look: PageOptions): AsyncGenerator<readonly KeyValue[]> {
  for (const span of look.spans ?? allSpans) yield* pagesOf(store, span, look);
}

async function* pagesOf(
  store: Datastore,
  { from, end }: KeySpan,
  look: PageOptions,
): AsyncGenerator<readonly KeyValue[]> {
  const { revision = 0, keysOnly = false, signal } = look;
  const limit = keysOnly ? pageSize * 50 : pageSize;
  const read = (at: Uint8Array): Promise<RangeResult> => {
    const page = store.range({ from: at, end }, { revision, keysOnly, limit, ...bulkCallOptions(signal) });
    page.catch(() => {
      // Thrown where the page is awaited, unless the caller has stopped reading.
    });
    return page;
  };
  for (let reading: Promise<RangeResult> | undefined = read(from); reading !== undefined; ) {
    const { kvs, more }: RangeResult = await reading;
    const last = kvs.at(-1);
    reading = more && last !== undefined ? read(new Uint8Array([...last.key, 0])) : undefined;
    if (kvs.length > 0) yield kvs;
  }
}
