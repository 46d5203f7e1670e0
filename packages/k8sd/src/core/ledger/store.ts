import { randomInt } from "node:crypto";
import type { Datastore, KeyValue, Op, Revision } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";

export interface Stored<T> {
  readonly value: T;
  readonly revision: Revision;
}

/** Requires that a key has not changed since it was read; undefined: that it does not exist. */
export interface Guard {
  readonly key: string;
  readonly seen: Stored<unknown> | undefined;
}

/** undefined deletes the key. */
export interface Write {
  readonly key: string;
  readonly value: unknown;
}

/** JSON documents by key, with their revisions for compare-and-swap. They are not validated, because only k8sd writes them. */
export interface LedgerStore {
  read<T>(key: string, signal: AbortSignal): Promise<Stored<T> | undefined>;
  /** Reads all keys at the same revision. */
  readAll(keys: readonly string[], signal: AbortSignal): Promise<readonly (Stored<unknown> | undefined)[]>;
  list<T>(prefix: string, signal: AbortSignal): Promise<readonly Stored<T>[]>;
  keys(prefix: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Writes in one transaction, without a condition. */
  write(writes: readonly Write[], signal: AbortSignal): Promise<void>;
  /** @returns the revision; undefined when a guard failed and nothing was written */
  swap(guards: readonly Guard[], writes: readonly Write[], signal: AbortSignal): Promise<Revision | undefined>;
}

/** Enough for many conflicts in a row: fifty nodes that join at once take one second. */
const contentionMs = 20_000;

export function storedOf<T>(kv: KeyValue): Stored<T> {
  return { value: JSON.parse(Buffer.from(kv.value).toString("utf8")) as T, revision: kv.modRevision };
}

const putOrDelete = ({ key, value }: Write): Op =>
  value === undefined ? { op: "delete", range: { key } } : { op: "put", key, value: JSON.stringify(value) };

export function createLedgerStore(datastore: Pick<Datastore, "range" | "txn">): LedgerStore {
  return {
    read: async <T>(key: string, signal: AbortSignal) => {
      const { kvs } = await datastore.range({ key }, { signal });
      return kvs[0] && storedOf<T>(kvs[0]);
    },
    readAll: async (keys, signal) => {
      const success = keys.map((key): Op => ({ op: "range", range: { key } }));
      const { results } = await datastore.txn({ success }, { signal });
      return results.map((result) => {
        const kv = result.op === "range" ? result.kvs[0] : undefined;
        return kv && storedOf(kv);
      });
    },
    list: async <T>(prefix: string, signal: AbortSignal) => {
      const { kvs } = await datastore.range({ prefix }, { signal });
      return kvs.map((kv) => storedOf<T>(kv));
    },
    keys: async (prefix, signal) => {
      const { kvs } = await datastore.range({ prefix }, { keysOnly: true, signal });
      return kvs.map(({ key }) => Buffer.from(key).toString("utf8"));
    },
    write: async (writes, signal) => {
      await datastore.txn({ success: writes.map(putOrDelete) }, { signal });
    },
    swap: async (guards, writes, signal) => {
      const { succeeded, revision } = await datastore.txn(
        {
          compare: guards.map(({ key, seen }) => ({ key, target: "mod", is: "=", to: seen?.revision ?? 0 })),
          success: writes.map(putOrDelete),
        },
        { signal },
      );
      return succeeded ? revision : undefined;
    },
  };
}

/** Repeats a compare-and-swap until it succeeds. `once` returns undefined after a concurrent change. */
export async function untilSwapped<T>(
  what: string,
  signal: AbortSignal,
  once: (signal: AbortSignal) => Promise<T | undefined>,
): Promise<T> {
  const begun = performance.now();
  for (let lost = 0; performance.now() - begun < contentionMs; lost += 1) {
    const outcome = await once(signal);
    if (outcome !== undefined) return outcome;
    // A random delay, so that the same writers do not conflict again.
    await sleep(randomInt(1, 4 + Math.min(lost * 4, 60)), signal);
  }
  throw new AppError("unavailable", `cannot ${what}: other nodes kept changing the same records`, {
    remedy: "Try again.",
  });
}
