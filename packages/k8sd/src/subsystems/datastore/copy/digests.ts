import { createHash } from "node:crypto";
import { bulkCallOptions } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, KeyValue, Op, Revision } from "@k8sd/datastore/client/datastore.ts";
import { allSpans, forEachParallel, type KeySpan, keyName, pageSize, readPages } from "./batches.ts";
import { type Content, createFingerprint } from "./fingerprint.ts";

/** A key without its value. */
export type ListedKey = Pick<KeyValue, "key" | "modRevision" | "lease">;

/** Remembers digests of a datastore's values, so that a later comparison reads only the changed ones. */
export interface Digests {
  /** Reads all values in advance. */
  learn(store: Datastore, signal: AbortSignal): Promise<void>;
  /** @param listed all keys at this revision */
  contentOf(store: Datastore, listed: readonly ListedKey[], revision: Revision, signal: AbortSignal): Promise<Content>;
}

const readAtOnce = 50;
const readsInFlight = 4;

/** @param within the only spans that may be read */
export function createDigests(within: readonly KeySpan[] = allSpans): Digests {
  // A key's mod revision identifies its value.
  const known = new Map<string, { readonly revision: Revision; readonly digest: string }>();
  const remember = ({ key, value, modRevision }: KeyValue): void => {
    known.set(keyName(key), { revision: modRevision, digest: createHash("sha256").update(value).digest("base64") });
  };
  const digestOf = ({ key, modRevision }: ListedKey): string | undefined => {
    const found = known.get(keyName(key));
    return found?.revision === modRevision ? found.digest : undefined;
  };

  return {
    async learn(store, signal) {
      for await (const page of readPages(store, { spans: within, signal })) page.forEach(remember);
    },
    async contentOf(store, listed, revision, signal) {
      const changed = spansOf(listed, within, (one) => digestOf(one) === undefined);
      await forEachParallel(readsInFlight, calls(changed), async (spans) => {
        const read = await readSpans(store, spans, revision, signal);
        read.forEach(remember);
      });
      const fingerprint = createFingerprint();
      for (const one of listed) {
        // A key that was deleted after the listing counts as a difference.
        fingerprint.add({ ...one, value: Buffer.from(digestOf(one) ?? "") });
      }
      return fingerprint.result();
    },
  };
}

export async function listKeys(
  store: Datastore,
  revision: Revision,
  signal: AbortSignal,
  spans = allSpans,
): Promise<readonly ListedKey[]> {
  const found: ListedKey[] = [];
  for await (const page of readPages(store, { spans, revision, keysOnly: true, signal })) {
    for (const { key, modRevision, lease } of page) found.push({ key, modRevision, lease });
  }
  return found;
}

/** Reads some dozens of keys in one call; missing ones are left out. */
export async function readKeys(
  store: Datastore,
  keys: readonly Pick<KeyValue, "key">[],
  revision: Revision,
  signal: AbortSignal,
): Promise<readonly KeyValue[]> {
  return readSpans(
    store,
    keys.map(({ key }) => ({ first: key, last: key })),
    revision,
    signal,
  );
}

/** Neighbouring keys that can be read as one range. */
interface Span {
  readonly first: Uint8Array;
  last: Uint8Array;
  keys: number;
}

/** Groups neighbouring keys, because a range costs much less than single keys. */
function spansOf(
  listed: readonly ListedKey[],
  within: readonly KeySpan[],
  wanted: (one: ListedKey) => boolean,
): readonly Span[] {
  const part = (key: Uint8Array): number => within.findLastIndex(({ from }) => Buffer.compare(from, key) <= 0);
  const spans: Span[] = [];
  let open: Span | undefined;
  for (const one of listed) {
    if (!wanted(one)) open = undefined;
    else if (open !== undefined && open.keys < pageSize && part(open.last) === part(one.key)) {
      open.last = one.key;
      open.keys += 1;
    } else {
      open = { first: one.key, last: one.key, keys: 1 };
      spans.push(open);
    }
  }
  return spans;
}

/** Groups spans into calls. */
function* calls(spans: readonly Span[]): Generator<readonly Span[]> {
  let call: Span[] = [];
  let keys = 0;
  for (const span of spans) {
    if (call.length === readAtOnce || keys + span.keys > pageSize) {
      yield call;
      [call, keys] = [[], 0];
    }
    call.push(span);
    keys += span.keys;
  }
  if (call.length > 0) yield call;
}

async function readSpans(
  store: Datastore,
  spans: readonly Pick<Span, "first" | "last">[],
  revision: Revision,
  signal: AbortSignal,
): Promise<readonly KeyValue[]> {
  const success = spans.map(({ first, last }): Op => {
    const range = first === last ? { key: first } : { from: first, end: new Uint8Array([...last, 0]) };
    return { op: "range", range, select: { revision } };
  });
  const { results } = await store.txn({ success }, bulkCallOptions(signal));
  return results.flatMap((result) => (result.op === "range" ? result.kvs : []));
}
