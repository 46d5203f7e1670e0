import { imageVersion } from "../../../core/components/feature-images.ts";
import type { Feature } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { localStorageObjects, provisioner } from "./objects.ts";

/** Provides volumes on the nodes' own disks. */
export const localStorage: Feature = {
  name: "local-storage",
  version: imageVersion("local-path-provisioner"),
  enabled: (config) => config["local-storage"].enabled === true,
  objects: localStorageObjects,
  observe: async ({ config, otherDefaultClass }, kube, signal) => {
    const problem = await rolloutProblem(kube, provisioner, signal);
    if (problem !== undefined) return { working: false, reason: problem };
    const { "local-path": path, default: isDefault } = config["local-storage"];
    const note =
      isDefault && otherDefaultClass !== undefined ? `; ${otherDefaultClass} stays the default StorageClass` : "";
    return { working: true, message: `enabled at ${path}${note}` };
  },
};
