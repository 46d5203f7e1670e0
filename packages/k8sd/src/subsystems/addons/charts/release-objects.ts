import type { UserObject } from "../content.ts";
import type { Cluster } from "../objects/cluster.ts";
import { idOf, type ObjectId } from "../objects/object-id.ts";
import { parseManifests } from "../source/parse-manifests.ts";
import type { ReleaseRef } from "./revisions.ts";

export interface ReleaseObject {
  readonly id: ObjectId;
  readonly object: UserObject;
}

/** The objects in the manifest that Helm rendered, each with the namespace in which it lies. */
export async function objectsOfManifest(
  manifest: string,
  { name, namespace }: ReleaseRef,
  { discovery, signal }: Cluster,
): Promise<readonly ReleaseObject[]> {
  const found: ReleaseObject[] = [];
  for (const { object } of await parseManifests(`manifest of ${name}`, manifest, signal)) {
    found.push({ id: idOf(object, { resource: await discovery.ofKind(object), namespace }), object });
  }
  return found;
}
