import { isDeepStrictEqual } from "node:util";
import { isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { KubeClient, Selectors, WatchOptions } from "./kube-client.ts";
import type { KubeObject, Resource } from "./resources.ts";

/** Enough for the Pods of a large cluster. */
const listMs = 60_000;
/** A Pod has about 10 KB. */
const pageSize = 1_000;
/** Spares an API server that ends each stream at once. */
const reopenMs = 200;

/**
 * Follows all objects of a type until the signal or an error.
 * @param reduce returns what is kept of an object; undefined to leave it out
 * @param seen is called with the kept parts, by `NAMESPACE/NAME`, after each change
 * @param selectors default: all objects
 */
export async function followObjects<T extends KubeObject, Kept>(
  kube: Pick<KubeClient, "list" | "watch">,
  resource: Resource<T>,
  reduce: (object: T) => Kept | undefined,
  seen: (objects: ReadonlyMap<string, Kept>) => void,
  signal: AbortSignal,
  selectors: Selectors = {},
): Promise<never> {
  const options = { signal, ...selectors };
  for (;;) {
    const objects = new Map<string, Kept>();
    /** @returns false when nothing changed in what is kept */
    const take = (object: T, isDeleted = false): boolean => {
      const key = `${object.metadata?.namespace ?? ""}/${object.metadata?.name ?? ""}`;
      const kept = isDeleted ? undefined : reduce(object);
      if (isDeepStrictEqual(kept, objects.get(key))) return false;
      if (kept === undefined) objects.delete(key);
      else objects.set(key, kept);
      return true;
    };
    const { items, resourceVersion } = await kube.list(resource, { ...options, deadlineMs: listMs, pageSize });
    for (const object of items) take(object);
    seen(objects);
    await followFrom(resourceVersion, { kube, resource, options }, (object, isDeleted) => {
      if (take(object, isDeleted)) seen(objects);
    });
  }
}

/** Resolves when the API server does not have the changes any more. */
async function followFrom<T extends KubeObject>(
  first: string,
  {
    kube,
    resource,
    options,
  }: { kube: Pick<KubeClient, "watch">; resource: Resource<T>; options: Omit<WatchOptions, "resourceVersion"> },
  changed: (object: T, isDeleted: boolean) => void,
): Promise<void> {
  let resourceVersion = first;
  try {
    for (;;) {
      for await (const { type, object } of kube.watch(resource, { ...options, resourceVersion })) {
        resourceVersion = object.metadata?.resourceVersion ?? resourceVersion;
        if (type !== "BOOKMARK") changed(object, type === "DELETED");
      }
      await sleep(reopenMs, options.signal);
    }
  } catch (error) {
    if (!isKind(error, "conflict")) throw error;
  }
}
