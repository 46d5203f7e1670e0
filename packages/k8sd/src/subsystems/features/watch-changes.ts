import { sleep } from "@k8sd/lib/wait.ts";
import { followObjects } from "../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import type { KubeObject } from "../../core/kube/resources.ts";
import type { Watch } from "./common/feature.ts";

/** After a restart of the API server, and while a CRD is missing. */
const retryMs = 5_000;

export interface ChangeWatcher {
  /** Watches exactly these from now on. The start of a watch counts as a change. */
  follow(watches: readonly Watch[], signal: AbortSignal): void;
  /** True when something has changed since the last call. */
  take(): boolean;
}

export function createChangeWatcher(kube: () => Promise<Pick<KubeClient, "list" | "watch">>): ChangeWatcher {
  const running = new Map<string, AbortController>();
  let hasChanged = false;

  async function run({ resource, relevant, ...selectors }: Watch, signal: AbortSignal): Promise<void> {
    const reduce = (object: KubeObject): string | undefined => JSON.stringify(relevant(object));
    const seen = (): void => {
      hasChanged = true;
    };
    while (!signal.aborted) {
      // The feature's own reads report an error.
      await kube()
        .then((client) => followObjects(client, resource, reduce, seen, signal, selectors))
        .catch(() => sleep(retryMs, signal))
        .catch(() => undefined);
    }
  }

  return {
    follow: (watches, signal) => {
      const wanted = new Map(watches.map((each) => [JSON.stringify(each), each]));
      for (const [key, controller] of running) {
        if (wanted.has(key)) continue;
        controller.abort();
        running.delete(key);
      }
      for (const [key, each] of wanted) {
        if (running.has(key)) continue;
        const controller = new AbortController();
        running.set(key, controller);
        void run(each, AbortSignal.any([signal, controller.signal]));
      }
    },
    take: () => {
      const result = hasChanged;
      hasChanged = false;
      return result;
    },
  };
}
