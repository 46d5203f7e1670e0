import type { Core } from "../../core/core.ts";
import { bootedAt, processStartedAt } from "../../core/host/processes.ts";
import { forbidNewDatastore } from "../../core/node/allow-new-datastore.ts";
import { connectDatastore } from "../../core/node/connections.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { guardDatastore } from "./guard-datastore.ts";
import { releaseLeaderLeases } from "./release-leader-leases.ts";
import { repairKeys } from "./repair-keys.ts";
import { repairKubeletCheckpoints } from "./repair-kubelet-checkpoints.ts";
import { repairNodeFiles } from "./repair-node-files.ts";
import { repairRuntimeSocket } from "./repair-runtime-socket.ts";
import { repairRuntimeStore } from "./repair-runtime-store.ts";
import { repairServiceFiles } from "./repair-service-files.ts";

/** Repairs the files and leases that a power cut leaves behind, and holds the node back where data is lost. */
export function createRepair(core: Core): Subsystem {
  const { host, journal, members, notices, log, now } = core;
  const { services } = host;
  const isOtherControlPlane = ({ id, role, state }: KnownMember): boolean =>
    id !== core.self().nodeId && role === "control-plane" && state === "active";
  async function runsSince(component: string, signal: AbortSignal): Promise<number> {
    const { pid } = await host.services.status(component, signal);
    return (pid === undefined ? undefined : await processStartedAt(pid, now())) ?? bootedAt(now());
  }
  return {
    prepare: async (signal) => {
      // The operation that was creating a datastore has ended with the last process.
      await forbidNewDatastore(host.paths);
      const node = core.active()?.node;
      if (node !== undefined && !core.isBusy()) await repairServiceFiles(node, { services, log }, signal);
    },
    memberControllers: ({ node, datastore, kube, isControlPlane, hasApiServer, afterApiServer }) => [
      isControlPlane &&
        guardDatastore(node, {
          datastore,
          connect: () => connectDatastore(node.spec, core.peers),
          hasPeers: () => node.spec.datastore.engine === "etcd" && members().some(isOtherControlPlane),
          services,
          journal,
          notices,
          log,
        }),
      repairKeys(core),
      repairNodeFiles(core),
      node.kubernetes && repairRuntimeStore({ ...core, paths: node.spec.paths, run: host.run, services }),
      node.kubernetes && repairRuntimeSocket({ paths: node.spec.paths, services, log }),
      node.kubernetes && repairKubeletCheckpoints(node.spec.paths.kubeletRoot, log),
      hasApiServer && afterApiServer(releaseLeaderLeases(node.nodeId, { kube, members, runsSince })),
    ],
  };
}
