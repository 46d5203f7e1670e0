import type { Core } from "../../core/core.ts";
import { bootedAt, processStartedAt } from "../../core/host/processes.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { releaseLeaderLeases } from "./release-leader-leases.ts";
import { repairKubeletCheckpoints } from "./repair-kubelet-checkpoints.ts";
import { repairRuntimeSocket } from "./repair-runtime-socket.ts";

/** Repairs what a power cut leaves behind: empty checkpoints, a lost socket, old leader leases. */
export function createRepair({ host, members, log, now }: Core): Subsystem {
  async function runsSince(component: string, signal: AbortSignal): Promise<number> {
    const { pid } = await host.services.status(component, signal);
    return (pid === undefined ? undefined : await processStartedAt(pid, now())) ?? bootedAt(now());
  }
  return {
    memberControllers: ({ node, kube, hasApiServer, afterApiServer }) => [
      node.kubernetes && repairRuntimeSocket({ paths: node.spec.paths, services: host.services, log }),
      node.kubernetes && repairKubeletCheckpoints(node.spec.paths.kubeletRoot, log),
      hasApiServer && afterApiServer(releaseLeaderLeases(node.nodeId, { kube, members, runsSince })),
    ],
  };
}
