import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { isMissingFile } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import type { Controller } from "../../core/operations/controller.ts";

const lookMs = 5_000;
/** `cpu_manager_state`, `device-plugins/kubelet_internal_checkpoint` and the like. */
const checkpoint = /^[a-z].*_(state|checkpoint)$/;

/**
 * Deletes the checkpoints of kubelet that a power cut left empty. kubelet does not start with an empty checkpoint, and creates a missing
 * one.
 */
export function repairKubeletCheckpoints(kubeletRoot: string, log: Logger): Controller {
  const emptyOnes = async (directory: string): Promise<readonly string[]> => {
    const names = await readdir(directory).catch((error: unknown) => {
      if (isMissingFile(error)) return [];
      throw error;
    });
    const paths = names.filter((name) => checkpoint.test(name)).map((name) => join(directory, name));
    const sizes = await Promise.all(paths.map(async (path) => (await stat(path)).size));
    return paths.filter((_, index) => sizes[index] === 0);
  };
  return {
    name: "repair-kubelet-checkpoints",
    async reconcile() {
      const found = await Promise.all([kubeletRoot, join(kubeletRoot, "device-plugins")].map(emptyOnes));
      for (const path of found.flat()) {
        log.warn({ path }, "Deleting an empty checkpoint, with which kubelet cannot start");
        await rm(path, { force: true });
      }
      return lookMs;
    },
  };
}
