import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { Controller } from "../operations/controller.ts";
import type { Trigger } from "../operations/triggers.ts";
import { keyOf } from "./watch-changes.ts";

export interface KeyWatcher extends Controller {
  /** Fires when a key with this prefix changes, and when changes may have been missed. */
  onKeys(prefix: string): Trigger;
}

const retryMs = 500;

/** One watch of k8sd's keys in the datastore for all controllers. */
export function watchKeys(connect: () => Promise<Pick<Datastore, "watch" | "closed">>): KeyWatcher {
  const listeners = new Set<{ readonly prefix: string; readonly wake: () => void }>();
  return {
    name: "watch-keys",
    onKeys: (prefix) => (wake) => {
      const listener = { prefix, wake };
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    reconcile: async (stop) => {
      const datastore = await connect();
      const signal = AbortSignal.any([stop, datastore.closed]);
      let isFirst = true;
      for await (const batch of datastore.watch({ prefix: "k8sd/" }, { from: 0, signal })) {
        const keys = batch.kind === "events" ? batch.events.map(keyOf) : [];
        for (const { prefix, wake } of listeners) if (isFirst || keys.some((key) => key.startsWith(prefix))) wake();
        isFirst = false;
      }
      return retryMs;
    },
  };
}
