import type { CreateVolumeRequest, CreateVolumeResponse } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Claim, Node, PersistentVolume, StorageClass } from "../../../core/kube/resources.ts";
import { provisioners, volumeAnnotations } from "../../features/local-storage/names.ts";
import { affinityFor, dataFinalizer, hostnameLabel, hostnameOf } from "../local-volume.ts";
import { bytesOf } from "../quantity.ts";

/** ext4 with blocks of 4 KiB cannot hold a larger file. */
const maxBytes = 16 * 1024 ** 4 - 1024 ** 3;

const parameters: Readonly<Record<string, readonly string[]>> = {
  fsType: ["ext4", "xfs"],
  reserve: ["true", "false"],
};

export const volumeNameFor = ({ metadata }: Claim): string => `pvc-${metadata?.uid}`;

export function requestedBytes({ spec }: Claim): number {
  const bytes = bytesOf(spec?.resources?.requests?.storage);
  if (bytes > maxBytes) throw refusal("a volume must be smaller than 16 TiB", "Request less.");
  return bytes;
}

const refusal = (why: string, remedy: string): AppError => new AppError("invalid", why, { remedy });

/** Refuses all that a volume on one node's disk cannot provide. */
export function planVolume(claim: Claim, storageClass: StorageClass): Omit<CreateVolumeRequest, "home"> {
  const { accessModes = [], volumeMode, dataSource, dataSourceRef, selector } = claim.spec ?? {};
  const shared = accessModes.find((mode) => mode.endsWith("Many"));
  if (shared) throw refusal(`${shared} is not supported`, "Use ReadWriteOnce, which Pods on one node can share.");
  if (volumeMode === "Block") throw refusal("volumeMode Block is not supported", "Use Filesystem.");
  if (dataSource ?? dataSourceRef) throw refusal("clones and snapshots are not supported", "Remove dataSource.");
  if (selector) throw refusal("a claim with a selector gets no new volume", "Remove the selector.");
  const { metadata, parameters: given = {}, volumeBindingMode } = storageClass;
  const ofClass = `the StorageClass ${metadata?.name}`;
  if (volumeBindingMode !== "WaitForFirstConsumer") {
    throw refusal(`${ofClass} binds before a Pod has a node`, "Give it volumeBindingMode: WaitForFirstConsumer.");
  }
  for (const [key, value] of Object.entries(given)) {
    if (Object.hasOwn(parameters, key) && parameters[key]?.includes(value)) continue;
    const known = Object.entries(parameters).map(([name, values]) => `${name} (${values.join(" or ")})`);
    throw refusal(`${ofClass} has the parameter ${key}: ${value}`, `The parameters are ${known.join(" and ")}.`);
  }
  const type = given.fsType as CreateVolumeRequest["type"];
  return { bytes: requestedBytes(claim), reserve: given.reserve !== "false", ...(type && { type }) };
}

export function volumeObject(
  claim: Claim,
  storageClass: StorageClass,
  node: Node,
  { path, note }: CreateVolumeResponse,
): PersistentVolume {
  const { name = "", namespace = "", uid = "" } = claim.metadata ?? {};
  const { parameters: { fsType, reserve } = {}, reclaimPolicy = "Delete", mountOptions } = storageClass;
  return {
    metadata: {
      name: volumeNameFor(claim),
      finalizers: [dataFinalizer],
      annotations: {
        [volumeAnnotations.provisioner]: provisioners.sized,
        [volumeAnnotations.node]: node.metadata?.name ?? "",
        ...(reserve && { [volumeAnnotations.reserve]: reserve }),
        ...(note && { [volumeAnnotations.note]: note }),
      },
    },
    spec: {
      capacity: { storage: claim.spec?.resources?.requests?.storage ?? 0 },
      accessModes: claim.spec?.accessModes ?? [],
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", name, namespace, uid },
      storageClassName: storageClass.metadata?.name ?? "",
      persistentVolumeReclaimPolicy: reclaimPolicy,
      local: { path, ...(fsType && { fsType }) },
      nodeAffinity: affinityFor(hostnameLabel, hostnameOf(node)),
      ...(mountOptions && { mountOptions }),
    },
  };
}
