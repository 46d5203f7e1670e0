import type { Core } from "../../core/core.ts";
import { listeningPorts } from "../../core/host/listening-ports.ts";
import { readArgs } from "../../core/host/services/read-args.ts";
import { createUpgradeRecords } from "../../core/ledger/upgrade-records.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import type { Member, Subsystem } from "../../core/subsystem.ts";
import { keepsFeatures } from "./keeps-features.ts";
import { createPurgeExecutors } from "./purge/executors.ts";
import { purgeOperation } from "./purge/plan.ts";
import { createPurge } from "./purge/purge.ts";
import { featureRoutes } from "./routes.ts";
import { runFeatures } from "./run-features.ts";
import { reportPorts } from "./service-addresses/report-ports.ts";

/** DNS, ingress, load balancer and the other parts of a cluster that run in Pods. */
export function createFeatures(core: Core): Subsystem {
  const controller = ({ datastore, kube, node }: Member): Controller =>
    runFeatures({
      config: core.config,
      now: core.now,
      log: core.log,
      datastore,
      kube,
      manifests: core.paths.manifests,
      isAlone: () => core.members().every(({ id, role }) => id === node.nodeId || role === "worker"),
      isTurn: async (signal) => {
        const upgrade = await createUpgradeRecords(await datastore()).read(signal);
        return upgrade === undefined || keepsFeatures(upgrade, node.nodeId, core.isAlive);
      },
    });
  return {
    routes: featureRoutes(createPurge(core)),
    operations: [
      operation(purgeOperation, { input: storedAsIs(), executors: createPurgeExecutors(core), usesMember: true }),
    ],
    memberControllers: (member) => [
      member.hasApiServer && member.afterApiServer(controller(member)),
      member.node.kubernetes &&
        member.afterApiServer(
          reportPorts({
            name: member.node.spec.name,
            config: core.config,
            kube: member.kubeAs("kubelet"),
            listening: listeningPorts,
            usesIpvs: async () => (await readArgs(core.paths, "kube-proxy")).get("--proxy-mode") === "ipvs",
          }),
        ),
    ],
  };
}
