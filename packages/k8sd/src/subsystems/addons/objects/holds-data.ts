import { errorText } from "@k8sd/lib/app-error.ts";
import type { KubeObject, Resource } from "../../../core/kube/resources.ts";
import type { UserObject } from "../content.ts";
import { type Cluster, readLive } from "./cluster.ts";
import { crdKind, isFoundation, kindOf, type ObjectId } from "./object-id.ts";

const claims: Resource<KubeObject> = { api: "/api/v1", plural: "persistentvolumeclaims", namespaced: true };
const volumeKinds = /^(PersistentVolume|PersistentVolumeClaim|VolumeSnapshot(Content)?\.snapshot\.storage\.k8s\.io)$/;
/** Kubernetes creates these by itself, and they hold nothing that users made. */
const byProducts =
  /^(events|endpoints|endpointslices|leases|serviceaccounts\/default|configmaps\/kube-root-ca\.crt)(\/|$)/;

/** Names of the claims that Kubernetes would delete with their owners, by the owner's UID. A Pod owns only scratch volumes. */
async function claimsByOwner({ kube, signal }: Cluster): Promise<ReadonlyMap<string, string>> {
  const { items } = await kube.list(claims, { onlyMetadata: true, pageSize: 1_000, signal });
  return new Map(
    items.flatMap(({ metadata: { name = "", ownerReferences = [] } = {} }) =>
      ownerReferences.filter(({ kind }) => kind !== "Pod").map(({ uid }) => [uid, name] as const),
    ),
  );
}

/** The existing objects whose deletion could take data along. */
export async function dataHolders(ids: readonly ObjectId[], cluster: Cluster): Promise<readonly ObjectId[]> {
  if (ids.length === 0) return [];
  const owners = await claimsByOwner(cluster);
  const found: ObjectId[] = [];
  for (const id of ids) {
    const isByKind = isFoundation(id) || volumeKinds.test(kindOf(id));
    const live = isByKind || owners.size > 0 ? await readLive(id, cluster) : undefined;
    if (live !== undefined && (isByKind || owners.has(live.metadata.uid ?? ""))) found.push(id);
  }
  return found;
}

/** @returns a function that tells why an object must stay, or undefined */
export async function createDataCheck(cluster: Cluster) {
  const owners = await claimsByOwner(cluster);
  /** @param isLeaving true for objects that are deleted before this one */
  return async (live: UserObject, isLeaving: (object: KubeObject) => boolean = () => false) => {
    const claim = owners.get(live.metadata.uid ?? "");
    if (claim !== undefined) return `it owns the claim ${claim}`;
    if (volumeKinds.test(kindOf(live))) return "it holds data";
    if (!isFoundation(live)) return undefined;
    const inside = kindOf(live) === crdKind ? objectOfCrd : objectInNamespace;
    return inside(live, isLeaving, cluster).catch((error: unknown) => {
      cluster.signal.throwIfAborted();
      return `its content is not known: ${errorText(error)}`;
    });
  };
}

type Filter = (object: KubeObject) => boolean;

async function objectOfCrd(crd: UserObject, isLeaving: Filter, { kube, signal }: Cluster) {
  const { group, names, versions } = crd.spec as {
    group: string;
    names: { plural: string };
    versions: readonly { name: string; served: boolean }[];
  };
  const api = `/apis/${group}/${versions.find(({ served }) => served)?.name}` as const;
  const options = { onlyMetadata: true, pageSize: 1_000, signal };
  const { items } = await kube.list({ api, plural: names.plural, namespaced: false }, options);
  const left = items.find((item) => !isLeaving(item));
  return left && `it has the object ${left.metadata?.name}`;
}

async function objectInNamespace({ metadata }: UserObject, isLeaving: Filter, { kube, discovery, signal }: Cluster) {
  const options = { namespace: metadata.name, onlyMetadata: true, pageSize: 1_000, signal };
  for (const resource of (await discovery.all()).filter(({ namespaced, canList }) => namespaced && canList)) {
    if (byProducts.test(resource.plural)) continue;
    const left = (await kube.list(resource, options)).items.find((item) => {
      const { name, ownerReferences = [], deletionTimestamp } = item.metadata ?? {};
      if (deletionTimestamp !== undefined || byProducts.test(`${resource.plural}/${name}`)) return false;
      // The owner counts for what it owns.
      return resource.plural === claims.plural || (ownerReferences.length === 0 && !isLeaving(item));
    });
    if (left !== undefined) return `it contains ${resource.kind} ${left.metadata?.name}`;
  }
  return undefined;
}
