import { createShared } from "@k8sd/lib/shared.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Core } from "../../core/core.ts";
import { readBootId } from "../../core/host/processes.ts";
import { connectAs } from "../../core/kube/connect-as.ts";
import { datastoreDirectories, diskNotice } from "../../core/node/disk-notice.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { LocalNode, Self } from "../../core/node/record.ts";
import { loopbackOf } from "../../core/node/spec.ts";
import { quorumAdvice } from "../../core/peers/quorum-advice.ts";
import type { DatastoreHealth } from "../datastore/health.ts";
import { isHighlyAvailable, membersNotice } from "../datastore/responding-members.ts";
import { type Observation, observeConditions, observeMs } from "./conditions.ts";
import { askHighAvailability } from "./high-availability.ts";
import { leaderLease } from "./leader-lease.ts";
import { createLeasesObserver } from "./observe-leases.ts";
import { createServicesObserver } from "./observe-services.ts";
import { findApiFault } from "./reaches-api.ts";
import type { Finding } from "./root-causes.ts";

export type ObserverDeps = Pick<Core, "host" | "connections" | "roster" | "members" | "contact" | "link" | "now">;

export interface ObserverSources {
  /** Set while the cluster's data is being migrated. */
  readonly moving: () => Notice | undefined;
  readonly health: DatastoreHealth;
}

interface NodeObservation {
  readonly findings: readonly Finding[];
  readonly isHighlyAvailable: boolean;
}

/** Looks at the node, its disks and its datastore for each status request. Nothing runs between requests. */
export function createNodeObserver(deps: ObserverDeps, { moving, health }: ObserverSources) {
  const { host, connections, now } = deps;
  const services = createServicesObserver(host.services);
  const leases = createLeasesObserver({
    services: host.services,
    leaderLease: (component) => leaderLease(component, host.paths),
    findApiFault: (component, signal) =>
      findApiFault(component, { paths: host.paths, loopback: loopbackOf(host) }, signal),
    now,
    monotonic: () => performance.now(),
  });
  // A disk that hangs must not block another thread with each request.
  const sharedDisks = createShared<Notice | undefined>(observeMs);

  async function observeLeases({ id, node: { spec } }: Self, signal: AbortSignal): Promise<Observation> {
    const others = deps
      .members()
      .filter((each) => each.id !== id && each.role === "control-plane" && each.state !== "removed");
    const holders = {
      name: spec.name,
      isControlPlane: spec.role !== "worker",
      hasOtherControlPlanes: others.length > 0,
    };
    if (holders.isControlPlane) return leases(holders, await connections().kube(), signal);
    using kube = await connectAs(spec.paths, "kubelet");
    return await leases(holders, kube, signal);
  }

  return async (self: Self, signal: AbortSignal): Promise<NodeObservation> => {
    const { node } = self;
    const isWorker = node.spec.role === "worker";
    const soon = withDeadline(signal, observeMs);
    const [observed, disk, quota, voters, told] = await Promise.all([
      observeConditions(
        node,
        {
          services,
          datastore: isWorker ? undefined : async () => connections().datastore(),
          write: health.write,
          kube: node.kubernetes && !isWorker ? async () => connections().kube() : undefined,
          leases: node.kubernetes ? (abort) => observeLeases(self, abort) : undefined,
          moving,
          quorumRemedy: () => quorumAdvice(node.spec, deps),
          heardAt: deps.roster.heardAt,
          bootId: readBootId,
          now,
        },
        signal,
      ),
      sharedDisks("", soon, () => diskNotice(writtenDirectories(node))).catch(() => undefined),
      isWorker ? undefined : health.quota(soon),
      health.voters(signal),
      isWorker && node.config.datastore.type !== "external" && askHighAvailability(deps, signal),
    ]);
    const noted = { DiskHasRoom: disk, DatastoreHasRoom: quota, DatastoreMembersRespond: membersNotice(voters) };
    const at = new Date(now()).toISOString();
    const unmet = Object.entries(noted).flatMap(([name, notice]) =>
      notice === undefined ? [] : [{ name, ok: false, ...notice, "observed-at": at }],
    );
    return { findings: [...observed, ...unmet], isHighlyAvailable: told || isHighlyAvailable(voters) };
  };
}

/** The node stops working when the disk of one of these is full. */
function writtenDirectories({ spec, kubernetes }: LocalNode): readonly string[] {
  const { state, kubeletRoot, podLogs, containerd } = spec.paths;
  const ofPods = kubernetes ? [kubeletRoot, containerd.rootDir, containerd.stateDir, podLogs] : [];
  return [...datastoreDirectories(spec), state, ...ofPods];
}
