import type { Datastore } from "@k8sd/datastore/client/datastore.ts";

const keysPerPage = 5_000;
/** Reading all values would take minutes in a full datastore. */
const samplesPerResource = 32;

/** Names in the datastore that differ from those in the API. */
const apiNames: Readonly<Record<string, string>> = {
  minions: "nodes",
  "services/specs": "services",
  "services/endpoints": "endpoints",
  controllers: "replicationcontrollers",
  ingress: "ingresses",
};

interface Owner {
  readonly resource: string;
  readonly namespace: string | undefined;
}

/**
 * Estimates from samples what takes most of the datastore's space: "configmaps in default".
 * @param inUse bytes that the datastore uses, including old revisions
 */
export async function largestConsumer(
  store: Pick<Datastore, "range">,
  inUse: number,
  signal: AbortSignal,
): Promise<string> {
  const samples: (Owner & { readonly bytes: number })[] = [];
  for (const keys of Map.groupBy(await objectKeys(store, signal), (key) => ownerOf(key).resource).values()) {
    const step = Math.max(1, keys.length / samplesPerResource);
    for (let at = step / 2; at < keys.length; at += step) {
      const key = keys[Math.floor(at)] ?? "";
      const [found] = (await store.range({ key }, { signal, serializable: true })).kvs;
      samples.push({ ...ownerOf(key), bytes: step * (found?.value.length ?? 0) });
    }
  }
  const sum = (some: typeof samples): number => some.reduce((total, { bytes }) => total + bytes, 0);
  const largest = (some: typeof samples, field: keyof Owner): typeof samples =>
    [...Map.groupBy(some, (each) => each[field]).values()].toSorted((a, b) => sum(b) - sum(a))[0] ?? [];
  const ofResource = largest(samples, "resource");
  const ofNamespace = largest(ofResource, "namespace");
  const [first] = ofNamespace;
  if (first === undefined || sum(samples) < inUse / 4) return "old revisions, which a compaction removes";
  const { resource, namespace } = first;
  return namespace !== undefined && sum(ofNamespace) > sum(ofResource) / 2 ? `${resource} in ${namespace}` : resource;
}

async function objectKeys(store: Pick<Datastore, "range">, signal: AbortSignal): Promise<readonly string[]> {
  const keys: string[] = [];
  for (let from = "/registry/"; ; from = `${keys.at(-1)}\0`) {
    const options = { signal, keysOnly: true, serializable: true, limit: keysPerPage, timeoutMs: 30_000 };
    const { kvs, more } = await store.range({ from, end: "/registry0" }, options);
    for (const { key } of kvs) keys.push(Buffer.from(key).toString());
    if (!more) return keys;
  }
}

/** Reads `/registry/[GROUP/]RESOURCE/[NAMESPACE/]NAME`. */
function ownerOf(key: string): Owner {
  const [first = "", ...rest] = key.split("/").slice(2);
  const second = first.includes(".") || first === "services" ? rest.shift() : undefined;
  const stored = second === undefined ? first : `${first}/${second}`;
  const resource = apiNames[stored] ?? (second === undefined ? first : `${second}.${first}`);
  return { resource, namespace: rest.length > 1 ? rest[0] : undefined };
}
