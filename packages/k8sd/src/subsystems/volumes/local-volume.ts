import { isKind } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { type Node, type PersistentVolume, persistentVolumes } from "../../core/kube/resources.ts";
import { listAll } from "../features/common/list-all.ts";
import { provisioners, volumeAnnotations } from "../features/local-storage/names.ts";
import { findLayout } from "./disk/layout.ts";
import { bytesOf } from "./quantity.ts";

/** Where the data of a volume is. */
export interface Place {
  readonly node: string;
  readonly path: string;
}

/** A PersistentVolume of local storage, of either provisioner. */
export interface LocalVolume extends Place {
  readonly object: PersistentVolume;
  readonly name: string;
  /** `NAMESPACE/NAME` of its present or last claim. */
  readonly claim: string | undefined;
  readonly bytes: number;
  readonly reserve: boolean;
  readonly hasImage: boolean;
  /** False for a volume that Local Path Provisioner deletes. */
  readonly isOwn: boolean;
  /** The running move, and the member ID of its control plane. */
  readonly move: { readonly id: string; readonly by: string } | undefined;
  readonly formerCopies: readonly Place[];
}

/** Keeps a PersistentVolume until its data is deleted, also when users delete it before its claim. */
export const dataFinalizer = "k8sd.io/volume-data";
/** The scheduler sets it on a claim. */
export const selectedNode = "volume.kubernetes.io/selected-node";
export const hostnameLabel = "kubernetes.io/hostname";

const places = z.array(z.object({ node: z.string(), path: z.string() }));

/** @returns undefined for volumes of other provisioners */
export function localVolumeOf(object: PersistentVolume): LocalVolume | undefined {
  const { metadata: { name = "", annotations = {} } = {}, spec } = object;
  const provisioner = annotations[volumeAnnotations.provisioner];
  if (provisioner !== provisioners.sized && provisioner !== provisioners.directories) return undefined;
  const layout = findLayout(spec?.local?.path ?? spec?.hostPath?.path ?? "");
  const [term] = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const node = annotations[volumeAnnotations.node] ?? (term?.matchExpressions ?? term?.matchFields)?.[0]?.values?.[0];
  if (layout === undefined || node === undefined) return undefined;
  const [id, by = ""] = annotations[volumeAnnotations.move]?.split(" ") ?? [];
  return {
    object,
    name,
    node,
    path: layout.path,
    claim: spec?.claimRef && `${spec.claimRef.namespace}/${spec.claimRef.name}`,
    bytes: bytesOf(spec?.capacity?.storage),
    reserve: annotations[volumeAnnotations.reserve] !== "false",
    hasImage: layout.image !== undefined,
    isOwn: provisioner === provisioners.sized,
    move: id === undefined ? undefined : { id, by },
    formerCopies: readPlaces(annotations[volumeAnnotations.formerCopies]),
  };
}

function readPlaces(text = "[]"): readonly Place[] {
  try {
    return places.parse(JSON.parse(text));
  } catch {
    // The copies of an edited annotation are listed as unclaimed.
    return [];
  }
}

export async function listLocalVolumes(kube: KubeClient, signal: AbortSignal): Promise<readonly LocalVolume[]> {
  return (await listAll(persistentVolumes, kube, signal)).flatMap((object) => localVolumeOf(object) ?? []);
}

export async function readLocalVolume(
  kube: KubeClient,
  name: string,
  signal: AbortSignal,
): Promise<LocalVolume | undefined> {
  const object = await kube.get(persistentVolumes, { name }, { signal }).catch(orMissing);
  return object && localVolumeOf(object);
}

/** Kubernetes compares a volume's affinity with the labels of a node, not with its name. */
export const hostnameOf = ({ metadata }: Node): string => metadata?.labels?.[hostnameLabel] ?? metadata?.name ?? "";

export const affinityFor = (key: string, value: string) =>
  ({ required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: "In", values: [value] }] }] } }) as const;

export function orMissing(error: unknown): undefined {
  if (isKind(error, "not-found")) return undefined;
  throw error;
}
