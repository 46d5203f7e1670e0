import { imageVersion } from "../../../core/components/feature-images.ts";
import { type PersistentVolume, persistentVolumes, storageClasses } from "../../../core/kube/resources.ts";
import { type Feature, watch } from "../common/feature.ts";
import { listAll } from "../common/list-all.ts";
import type { Note } from "../common/notes.ts";
import { isOurs } from "../common/ownership.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { provisioners, volumeAnnotations } from "./names.ts";
import { localStorageObjects, provisioner } from "./objects.ts";

interface StorageFacts {
  /** True while Local Path Provisioner has volumes to create or to delete. */
  readonly hasDirectories: boolean;
  readonly notes: readonly Note[];
}

const isDirectory = ({ metadata }: PersistentVolume): boolean =>
  metadata?.annotations?.[volumeAnnotations.provisioner] === provisioners.directories;

/** Provides volumes on the nodes' own disks. The subsystem `volumes` creates those with a size. */
export const localStorage: Feature<StorageFacts> = {
  name: "local-storage",
  version: imageVersion("local-path-provisioner"),
  enabled: (config) => config["local-storage"].enabled === true,
  read: async (config, kube, signal) => {
    const volumes = await listAll(persistentVolumes, kube, signal);
    const classes = await listAll(storageClasses, kube, signal);
    const hasDirectories =
      !config["local-storage"]["enforce-size"] ||
      volumes.some(isDirectory) ||
      classes.some((each) => each.provisioner === provisioners.directories && !isOurs(each));
    return { hasDirectories, notes: volumes.flatMap(notesOf) };
  },
  watches: () => [
    watch({
      resource: persistentVolumes,
      relevant: (volume) => [isDirectory(volume), notesOf(volume).map(({ message }) => message)],
    }),
  ],
  objects: localStorageObjects,
  observe: async ({ config, otherDefaultClass, hasDirectories, notes }, kube, signal) => {
    const problem = hasDirectories ? await rolloutProblem(kube, provisioner, signal) : undefined;
    if (problem !== undefined) return { working: false, reason: problem, notes };
    const { "local-path": path, default: isDefault } = config["local-storage"];
    const note =
      isDefault && otherDefaultClass !== undefined ? `; ${otherDefaultClass} stays the default StorageClass` : "";
    return { working: true, message: `enabled at ${path}${note}`, notes };
  },
};

function notesOf({ metadata = {}, spec, status }: PersistentVolume): readonly Note[] {
  const { name, namespace, uid } = spec?.claimRef ?? {};
  const about =
    status?.phase === "Bound" && name && namespace && uid
      ? { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name, namespace, uid } }
      : { apiVersion: "v1", kind: "PersistentVolume", metadata };
  const { annotations = {} } = metadata;
  const messages = {
    VolumeProblem: annotations[volumeAnnotations.problem],
    VolumeFallback: annotations[volumeAnnotations.note],
    VolumeMoving: annotations[volumeAnnotations.move] && "its Pods wait until 'k8s volumes move' ends",
  };
  return Object.entries(messages).flatMap(([reason, message]) => (message ? [{ about, reason, message }] : []));
}
