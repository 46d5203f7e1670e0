import type { CreateVolumeResponse } from "@k8sd/api-types";
import type { PersistentVolume } from "../../../core/kube/resources.ts";
import { volumeAnnotations as keys, provisioners } from "../../features/local-storage/names.ts";
import { affinityFor, dataFinalizer, hostnameLabel, localVolumeOf } from "../local-volume.ts";
import type { MovedVolume, MoveInput } from "./plan.ts";

type Spec = NonNullable<PersistentVolume["spec"]>;

function changed(
  { metadata: { name = "", labels = {}, annotations, finalizers = [] } = {}, spec }: PersistentVolume,
  more: Readonly<Record<string, string | undefined>>,
  fields: Spec,
): PersistentVolume {
  const kept = Object.entries({ ...annotations, ...more }).flatMap(([key, value]) => (value ? [[key, value]] : []));
  return {
    metadata: { name, labels, finalizers, annotations: Object.fromEntries(kept) },
    spec: { ...spec, ...fields },
  };
}

/** No node has this label, so the scheduler places no Pod with the volume, and kubelet mounts it for none. */
export const held = (object: PersistentVolume, { id, by, from }: MoveInput): PersistentVolume =>
  changed(object, { [keys.move]: `${id} ${by}`, [keys.node]: from.name }, { nodeAffinity: affinityFor(keys.move, id) });

export const released = (object: PersistentVolume, { from }: MoveInput): PersistentVolume =>
  changed(object, { [keys.move]: undefined }, { nodeAffinity: affinityFor(hostnameLabel, from.hostname) });

export function rebound(
  object: PersistentVolume,
  { from, to }: MoveInput,
  volume: MovedVolume,
  { path, note }: CreateVolumeResponse,
): PersistentVolume {
  const earlier = (localVolumeOf(object)?.formerCopies ?? []).filter((place) => place.path !== volume.path);
  const annotations = {
    [keys.move]: undefined,
    [keys.problem]: undefined,
    [keys.note]: volume.hasImage ? note : object.metadata?.annotations?.[keys.note],
    [keys.node]: to.name,
    [keys.provisioner]: provisioners.sized,
    [keys.formerCopies]: JSON.stringify([...earlier, { node: from.name, path: volume.path }]),
  };
  const { hostPath: _hostPath, local, ...spec } = object.spec ?? {};
  const finalizers = [...new Set([...(object.metadata?.finalizers ?? []), dataFinalizer])];
  return changed({ metadata: { ...object.metadata, finalizers }, spec }, annotations, {
    local: { ...local, path },
    nodeAffinity: affinityFor(hostnameLabel, to.hostname),
  });
}
