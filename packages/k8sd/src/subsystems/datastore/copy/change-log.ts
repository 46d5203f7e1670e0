import type { Datastore, Revision } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { allKeys, keyName, takeBatch, type Write } from "./batches.ts";

/** Changes of a datastore since a revision: the latest state of each key, in the order of the latest changes. */
export interface ChangeLog {
  /** Changes up to this revision have arrived. */
  seen(): Revision;
  /** Number of pending changes. */
  size(): number;
  /** Removes and returns a batch of the oldest changes; empty when none is pending. */
  take(): readonly Write[];
  /** Resolves when changes have arrived since the last call; rejects when the watch has failed. */
  changed(): Promise<void>;
}

/** Watches the datastore until the signal is aborted. */
export function followChanges(source: Datastore, since: Revision, signal: AbortSignal): ChangeLog {
  const waiting = new Map<string, Write>();
  let seen = since;
  let news = Promise.withResolvers<void>();
  // Keeps a rejection for the next caller; there may be none at the moment.
  const quiet = () => void news.promise.catch(() => {});

  async function read(): Promise<void> {
    for await (const batch of source.watch(allKeys, { from: since + 1, signal })) {
      if (batch.kind === "compacted") {
        throw new AppError("conflict", "cannot copy the datastore: its history was compacted before it was copied", {
          remedy: "try again when less is written",
        });
      }
      if (batch.kind === "events") {
        for (const event of batch.events) {
          const write =
            event.type === "put" ? { key: event.kv.key, value: event.kv.value } : { key: event.key, value: undefined };
          const name = keyName(write.key);
          // Moves the key to the end, because the copy keeps the order of the latest changes.
          waiting.delete(name);
          waiting.set(name, write);
        }
      }
      seen = Math.max(seen, batch.revision);
      news.resolve();
    }
    throw new AppError("cancelled", "cannot copy the datastore: the copy was cancelled");
  }

  quiet();
  read().catch((error: unknown) => {
    news.reject(error);
    const failed = Promise.withResolvers<void>();
    failed.reject(error);
    news = failed;
    quiet();
  });

  return {
    seen: () => seen,
    size: () => waiting.size,
    take() {
      const batch = takeBatch(waiting.values());
      for (const { key } of batch) waiting.delete(keyName(key));
      return batch;
    },
    async changed() {
      const current = news;
      await current.promise;
      if (news === current) {
        news = Promise.withResolvers<void>();
        quiet();
      }
    },
  };
}
