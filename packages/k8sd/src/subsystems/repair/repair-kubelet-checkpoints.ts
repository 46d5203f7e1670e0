import { rm } from "node:fs/promises";
import { join } from "node:path";
import { namesIn, readTextIfThere } from "@k8sd/lib/read-file.ts";
import type { Logger } from "pino";
import type { Controller } from "../../core/operations/controller.ts";
import { isJson } from "./cut-off-files.ts";

const lookMs = 5_000;
/** `cpu_manager_state`, `device-plugins/kubelet_internal_checkpoint` and the like. */
const checkpoint = /^(\w+_(manager|pods)_state|kubelet_internal_checkpoint)$/;

/**
 * Deletes the checkpoints of kubelet that a power cut left empty or cut off. kubelet does not start with such a checkpoint, and
 * creates a missing one.
 */
export function repairKubeletCheckpoints(kubeletRoot: string, log: Logger): Controller {
  const damagedIn = async (directory: string): Promise<readonly string[]> => {
    const paths = (await namesIn(directory))
      .filter((name) => checkpoint.test(name))
      .map((name) => join(directory, name));
    const texts = await Promise.all(paths.map(readTextIfThere));
    // kubelet replaces a checkpoint atomically.
    return paths.filter((_, index) => !isJson(texts[index] ?? "{}"));
  };
  return {
    name: "repair-kubelet-checkpoints",
    async reconcile() {
      const found = await Promise.all([kubeletRoot, join(kubeletRoot, "device-plugins")].map(damagedIn));
      for (const path of found.flat()) {
        log.warn({ path }, "Deleting a damaged checkpoint, with which kubelet cannot start");
        await rm(path, { force: true });
      }
      return lookMs;
    },
  };
}
