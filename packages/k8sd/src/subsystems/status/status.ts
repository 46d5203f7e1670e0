import type { Core } from "../../core/core.ts";
import { k8sdTargetsOf } from "../../core/ledger/member-addresses.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { connectToControlPlane } from "../../core/peers/any-control-plane.ts";
import type { Member, Subsystem } from "../../core/subsystem.ts";
import type { NetworkApi } from "../network/api.ts";
import type { StatusApi } from "./api.ts";
import { createStatusApi } from "./api.ts";
import { daemonMetrics } from "./daemon-metrics.ts";
import type { ObserverSources } from "./observe-node.ts";
import { publishNodeState } from "./publish-node-state.ts";
import { recordSamples } from "./record-samples.ts";
import { reportUnreadyNodes } from "./report-unready-nodes.ts";
import { statusRoutes } from "./routes.ts";
import { createSamples } from "./samples.ts";
import { watchClock } from "./watch-clock.ts";
import { watchPorts } from "./watch-ports.ts";

/** Conditions of the node and its cluster, their history, and the daemon's metrics. */
export function createStatus(
  core: Core,
  uses: { readonly network: NetworkApi; readonly datastore: ObserverSources },
): Subsystem & { readonly api: StatusApi } {
  const { contact, journal, liveness, members, nodeKey, notices, paths } = core;
  const samples = createSamples(core.db, core.now);
  const api = createStatusApi(core, { moving: uses.datastore.moving, health: uses.datastore.health, samples });

  const ports = (): Controller =>
    watchPorts(core.member, {
      members,
      notices,
      contact,
      ask: async (member, signal) => {
        const link = await connectToControlPlane(k8sdTargetsOf([member]), core.self(), {
          nodeKey,
          clusterCert: paths.clusterCert,
        });
        return link.ask("checkPorts", {}, signal);
      },
    });

  const nodeState = ({ node, isControlPlane, kubeAs }: Member): Controller =>
    publishNodeState({
      name: node.spec.name,
      tellsReadiness: !isControlPlane,
      notices,
      probe: uses.network.probeAddresses,
      encryption: uses.network.encryptionSupport,
      kube: kubeAs("kubelet"),
    });

  return {
    api,
    routes: statusRoutes(api, core),
    memberControllers: (member) => {
      const { kubernetes, spec } = member.node;
      return [
        ports(),
        watchClock(core),
        recordSamples({
          samples,
          name: spec.name,
          directory: paths.state,
          datastore: member.isControlPlane ? member.datastore : undefined,
          kube: kubernetes ? member.kubeAs("kubelet") : undefined,
          members,
          liveness,
        }),
        kubernetes && member.afterApiServer(nodeState(member)),
        member.hasApiServer &&
          member.afterApiServer(reportUnreadyNodes({ name: spec.name, notices, kube: member.kube })),
      ];
    },
    metrics: () => daemonMetrics({ journal, nodeId: nodeKey.id, liveness, members }),
  };
}
