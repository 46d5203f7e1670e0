import type { KubeClient } from "../../core/kube/kube-client.ts";
import { onObjects, type Watch } from "../../core/operations/on-objects.ts";
import type { Trigger } from "../../core/operations/triggers.ts";

export interface ObjectWatcher {
  /** Its end also ends all watches. */
  readonly trigger: Trigger;
  /** Watches exactly these from now on. */
  follow(watches: readonly Watch[]): void;
}

/** A trigger whose objects depend on the configuration of a feature. */
export function createObjectWatcher(kube: () => Promise<Pick<KubeClient, "list" | "watch">>): ObjectWatcher {
  const running = new Map<string, () => void>();
  let listener: (() => void) | undefined;

  function follow(watches: readonly Watch[]): void {
    const wanted = new Map(watches.map((each) => [JSON.stringify(each), each]));
    for (const [key, end] of running) {
      if (wanted.has(key)) continue;
      end();
      running.delete(key);
    }
    for (const [key, each] of wanted) {
      if (listener !== undefined && !running.has(key)) running.set(key, onObjects(kube, each)(listener));
    }
  }

  return {
    follow,
    trigger: (wake) => {
      listener = wake;
      return () => follow([]);
    },
  };
}
