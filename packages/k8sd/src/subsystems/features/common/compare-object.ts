import { createHash } from "node:crypto";
import { isKind } from "@k8sd/lib/app-error.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { KubeObject, Manifest } from "../../../core/kube/resources.ts";
import { covers } from "./covers.ts";
import { isOurs } from "./ownership.ts";
import type { ObjectId } from "./records.ts";

/** Digest of the manifest that was applied last, so that fields which a newer manifest leaves out are removed. */
const appliedAnnotation = "k8sd.io/applied";

/** Names the feature on each of its objects. */
export const featureLabel = "k8sd.io/feature";

export function idOf({ apiVersion, kind, metadata: { name, namespace } }: Manifest): ObjectId {
  return { apiVersion, kind, name, ...(namespace === undefined ? {} : { namespace }) };
}

export function titleOf({ kind, namespace, name }: ObjectId): string {
  return `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
}

export function isSame(a: ObjectId, b: ObjectId): boolean {
  return a.apiVersion === b.apiVersion && a.kind === b.kind && a.namespace === b.namespace && a.name === b.name;
}

/** Adds the labels by which users find a feature's objects, and the digest. */
export function marked(manifest: Manifest, feature: string): Manifest {
  const { metadata } = manifest;
  const labels = { ...metadata.labels, "app.kubernetes.io/managed-by": "k8sd", [featureLabel]: feature };
  const labelled = { ...manifest, metadata: { ...metadata, labels } };
  const digest = createHash("sha256").update(JSON.stringify(labelled)).digest("hex").slice(0, 16);
  const annotations = { ...metadata.annotations, [appliedAnnotation]: digest };
  return { ...manifest, metadata: { ...metadata, labels, annotations } };
}

/** @returns undefined when it does not exist */
export async function readObject(id: ObjectId, kube: KubeClient, signal: AbortSignal): Promise<KubeObject | undefined> {
  return kube.get(resourceOf(id), id, { signal }).catch((error: unknown) => {
    if (isKind(error, "not-found")) return undefined;
    throw error;
  });
}

/** True when the object has to be created, or differs from the manifest. One that others created or took over stays as it is. */
export function isOutdated(manifest: Manifest, actual: KubeObject | undefined): boolean {
  return actual === undefined || (isOurs(actual) && !covers(actual, manifest));
}
