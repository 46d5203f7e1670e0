import { isKind } from "@k8sd/lib/app-error.ts";
import { resourceOf } from "../../core/kube/kinds.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import type { KubeObject, Manifest } from "../../core/kube/resources.ts";
import { featureLabel } from "./common/compare-object.ts";
import { isOurs, otherOwner } from "./common/ownership.ts";

const kind = "CustomResourceDefinition";
const definitions = resourceOf({ apiVersion: "apiextensions.k8s.io/v1", kind });

export interface CrdOwners {
  /** Changes when one of the CRDs is created, changed or deleted. */
  readonly version: string;
  /** The tools whose CRDs the feature uses instead of its own. */
  readonly others: readonly string[];
}

/** Finds out whose the CRDs of a feature are. Reads only their metadata, because one CRD has up to a megabyte. */
export async function readCrdOwners(
  feature: string,
  crds: readonly Manifest[],
  kube: Pick<KubeClient, "get" | "list">,
  signal: AbortSignal,
): Promise<CrdOwners> {
  if (crds.length === 0) return { version: "", others: [] };
  const options = { signal, onlyMetadata: true };
  const { items } = await kube.list(definitions, { ...options, labelSelector: `${featureLabel}=${feature}` });
  const read = async (name: string): Promise<KubeObject | undefined> =>
    items.find(({ metadata }) => metadata?.name === name) ??
    (await kube.get(definitions, { name }, options).catch((error: unknown) => {
      if (isKind(error, "not-found")) return undefined;
      throw error;
    }));
  const found = await Promise.all(crds.map(({ metadata }) => read(metadata.name)));
  const others = found.flatMap((crd) =>
    crd === undefined || isOurs({ ...crd, kind }) ? [] : [otherOwner(crd, kind) ?? "another tool"],
  );
  return { version: found.map((crd) => crd?.metadata?.resourceVersion).join(), others: [...new Set(others)].sort() };
}
