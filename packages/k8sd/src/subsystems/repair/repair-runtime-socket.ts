import { stat } from "node:fs/promises";
import { isMissingFile } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import type { Paths } from "../../core/host/paths.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import type { Controller } from "../../core/operations/controller.ts";

const lookMs = 10_000;

export interface RuntimeSocketDeps {
  readonly paths: { readonly containerd: Pick<Paths["containerd"], "socket"> };
  readonly services: Pick<ServiceManager, "status" | "restart">;
  readonly log: Logger;
}

/**
 * Restarts containerd when its socket is gone, for example with another containerd that was uninstalled. Otherwise kubelet could not
 * start any more. Containers keep running.
 */
export function repairRuntimeSocket({ paths, services, log }: RuntimeSocketDeps): Controller {
  const { socket } = paths.containerd;
  /** The socket, and the process that has opened it. Another process may still be starting. */
  let opened: { readonly file: string; readonly owner: string } | undefined;
  return {
    name: "repair-runtime-socket",
    async reconcile(signal) {
      const file = await describeFile(socket);
      // Only a change is worth the process that asks for the service.
      if (file !== undefined && file === opened?.file) return lookMs;
      const { state, pid, restarts } = await services.status("containerd", signal);
      if (state !== "running") return lookMs;
      const owner = `${pid} ${restarts}`;
      if (file !== undefined) opened = { file, owner };
      else if (opened?.owner === owner) {
        log.warn({ socket }, "The socket of containerd is gone, restarting containerd");
        await services.restart("containerd", signal);
      }
      return lookMs;
    },
  };
}

/** Tells a file from a later one with the same name. @returns undefined for a missing file */
async function describeFile(path: string): Promise<string | undefined> {
  try {
    const { ino, ctimeMs } = await stat(path);
    return `${ino} ${ctimeMs}`;
  } catch (error) {
    if (isMissingFile(error)) return undefined;
    throw error;
  }
}
