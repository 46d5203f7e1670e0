import { sleep } from "@k8sd/lib/wait.ts";
import { followObjects } from "../kube/follow-objects.ts";
import type { KubeClient, Selectors } from "../kube/kube-client.ts";
import type { KubeObject, Resource } from "../kube/resources.ts";
import type { Trigger } from "./triggers.ts";

/** Objects that a controller depends on. */
export interface Watch<T extends KubeObject = KubeObject> extends Selectors {
  readonly resource: Resource<T>;
  /** Returns the parts whose change matters, or undefined for an object that does not matter. */
  relevant(object: T): unknown;
}

/** After a restart of the API server, and while a CRD is missing. */
const retryMs = 3_000;

/** Fires when the objects change, and at each start of their watch. The controller's own reads report errors. */
export function onObjects<T extends KubeObject>(
  kube: () => Promise<Pick<KubeClient, "list" | "watch">>,
  { resource, relevant, ...selectors }: Watch<T>,
): Trigger {
  const reduce = (object: T): string | undefined => JSON.stringify(relevant(object));

  async function follow(wake: () => void, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await kube()
        .then((client) => followObjects(client, resource, reduce, wake, signal, selectors))
        .catch(() => sleep(retryMs, signal))
        .catch(() => undefined);
    }
  }

  return (wake) => {
    const ended = new AbortController();
    void follow(wake, ended.signal);
    return () => ended.abort();
  };
}
