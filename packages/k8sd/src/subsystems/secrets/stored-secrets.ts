import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { secrets } from "../../core/kube/resources.ts";

interface StoredSecret {
  readonly namespace: string;
  readonly name: string;
  /** Name of the key that encrypts it; undefined for plain text. */
  readonly key: string | undefined;
}

export interface SecretsPlace {
  readonly datastore: Pick<Datastore, "range">;
  /** Ends with a slash. */
  readonly prefix: string;
}

/** A Secret has up to 1 MiB. */
const pageSize = 32;
/** `k8s:enc:PROVIDER:VERSION:KEY:` */
const header = /^k8s:enc:[^:]+:[^:]+:([^:]*)/;
const headerBytes = 128;

/** Reads the datastore, because the Kubernetes API does not tell how an object is stored. */
async function* storedSecrets({ datastore, prefix }: SecretsPlace, signal: AbortSignal): AsyncGenerator<StoredSecret> {
  const end = `${prefix.slice(0, -1)}0`;
  for (let from = prefix, more = true; more; ) {
    const page = await datastore.range({ from, end }, { limit: pageSize, signal });
    for (const { key, value } of page.kvs) {
      const path = Buffer.from(key).toString("utf8");
      const [namespace = "", name = ""] = path.slice(prefix.length).split("/");
      yield { namespace, name, key: header.exec(Buffer.from(value.subarray(0, headerBytes)).toString("latin1"))?.[1] };
      from = `${path}\0`;
    }
    more = page.more;
  }
}

export async function countSecrets(
  place: SecretsPlace,
  signal: AbortSignal,
): Promise<{ readonly encrypted: number; readonly plain: number }> {
  const counts = { encrypted: 0, plain: 0 };
  for await (const { key } of storedSecrets(place, signal)) counts[key === undefined ? "plain" : "encrypted"] += 1;
  return counts;
}

/** Resolves when the datastore shows every Secret encrypted with this key. */
export async function rewriteSecrets(
  wanted: string,
  place: SecretsPlace,
  kube: Pick<KubeClient, "patch">,
  signal: AbortSignal,
): Promise<void> {
  let failure: string | undefined;
  for await (const { namespace, name, key } of storedSecrets(place, signal)) {
    if (key === wanted) continue;
    // An empty patch changes no field, and kube-apiserver stores an object again when it has another key.
    await kube.patch(secrets, { namespace, name }, {}, { signal }).catch((error: unknown) => {
      signal.throwIfAborted();
      if (isKind(error, "unavailable") || isKind(error, "timeout")) throw error;
      if (!isKind(error, "not-found")) failure ??= errorText(error);
    });
  }
  for await (const { namespace, name, key } of storedSecrets(place, signal)) {
    if (key === wanted) continue;
    throw new AppError("conflict", failure ?? `cannot rewrite secrets/${namespace}/${name}: it keeps its old form`);
  }
}
