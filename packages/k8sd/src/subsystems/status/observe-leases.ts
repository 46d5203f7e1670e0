import { isKind } from "@k8sd/lib/app-error.ts";
import { sleep, withDeadline } from "@k8sd/lib/wait.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { type Lease, leases, nodes } from "../../core/kube/resources.ts";
import type { Observation } from "./conditions.ts";
import type { LeaseRef } from "./leader-lease.ts";

export interface LeasesDeps {
  readonly services: Pick<ServiceManager, "unitOf">;
  readonly leaderLease: (component: string) => Promise<LeaseRef | undefined>;
  /** Checks a component without a lease. */
  readonly findApiFault: (component: keyof typeof leaders, signal: AbortSignal) => Promise<string | undefined>;
  readonly now: () => number;
  /** A clock that nobody sets. */
  readonly monotonic: () => number;
  readonly pause?: typeof sleep;
}

export interface LeaseHolders {
  /** Name of this node. */
  readonly name: string;
  readonly isControlPlane: boolean;
  /** True when a leader may run on another machine, whose clock can differ. */
  readonly hasOtherControlPlanes: boolean;
}

type Kube = Pick<KubeClient, "get">;
export type ObserveLeases = (holders: LeaseHolders, kube: Kube, signal: AbortSignal) => Promise<Observation>;

const leaders = {
  "kube-controller-manager": "Deployments and Jobs get no Pods",
  "kube-scheduler": "new Pods are not scheduled",
} as const;

const leastDurationSeconds = 30;
/** A new leader takes over a few seconds after the lease has ended. */
const graceMs = 10_000;
/** Leaders renew their lease every two seconds. */
const renewalMs = 3_000;
const lookMs = 250;
const readMs = 1_500;

/** The last look at a lease, with times of the monotonic clock. */
interface Sighting {
  readonly renewTime: string;
  readonly at: number;
  readonly unchangedSince: number;
  /** The last look that found an older renewal. */
  readonly renewedAfter: number;
}

/** Checks that the scheduler, the controller manager and this node's kubelet renew their leases. Only reads. */
export function createLeasesObserver(deps: LeasesDeps): ObserveLeases {
  const { now, monotonic, pause = sleep } = deps;
  const sightings = new Map<string, Sighting>();
  const workedAt = new Map<string, number>();

  /**
   * A lease has the time of its holder's clock. What this node has seen itself counts more.
   * @returns the seconds without a renewal, if they are too many; `isCertain` when no difference of clocks explains them
   */
  function lateness(
    component: string,
    { spec }: Lease,
    clocksDiffer = false,
  ): { seconds: number; isCertain: boolean } | undefined {
    const renewTime = spec?.renewTime ?? "";
    const at = monotonic();
    const last = sightings.get(component);
    const seen: Sighting =
      last?.renewTime === renewTime
        ? { ...last, at }
        : { renewTime, at, unchangedSince: at, renewedAfter: last?.at ?? Number.NEGATIVE_INFINITY };
    sightings.set(component, seen);
    const limitMs = Math.max(leastDurationSeconds, spec?.leaseDurationSeconds ?? 0) * 1000 + graceMs;
    const unchangedMs = at - seen.unchangedSince;
    const ageMs = now() - Date.parse(renewTime);
    const looksFresh = (clocksDiffer ? Math.abs(ageMs) : ageMs) <= limitMs;
    if (at - seen.renewedAfter <= limitMs || (unchangedMs <= limitMs && looksFresh)) return undefined;
    return { seconds: Math.round(Math.max(ageMs, unchangedMs) / 1000), isCertain: unchangedMs >= renewalMs };
  }

  function remedy(component: string, where: string, when = "If this lasts"): string {
    const unit = deps.services.unitOf?.(component);
    return `${when}, read its log${where} and ${unit === undefined ? "restart it" : `run 'systemctl restart ${unit}'`}`;
  }

  /** Is as patient as with a lease. */
  async function unelectedProblem(component: keyof typeof leaders, signal: AbortSignal): Promise<string | undefined> {
    const ageMs = monotonic() - (workedAt.get(component) ?? Number.NEGATIVE_INFINITY);
    if (ageMs < graceMs) return undefined;
    const fault = await deps.findApiFault(component, signal);
    if (fault === undefined) workedAt.set(component, monotonic());
    if (fault === undefined || ageMs <= leastDurationSeconds * 1000 + graceMs) return undefined;
    return `${component} ${fault}, so ${leaders[component]}. ${remedy(component, "")}`;
  }

  async function leaderProblem(
    component: keyof typeof leaders,
    { hasOtherControlPlanes }: LeaseHolders,
    kube: Kube,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const ref = await deps.leaderLease(component);
    if (ref === undefined) return unelectedProblem(component, signal);
    for (;;) {
      const lease = await readLease(ref, kube, signal);
      if (lease === undefined)
        return `${component} has no leader yet, so ${leaders[component]}. ${remedy(component, "")}`;
      const late = lateness(component, lease, hasOtherControlPlanes);
      if (late === undefined) return undefined;
      if (late.isCertain || !hasOtherControlPlanes) {
        const [holder] = lease.spec?.holderIdentity?.split("_") ?? [];
        const where = hasOtherControlPlanes && holder ? ` on ${holder}` : "";
        return `${component} has not renewed its lease for ${late.seconds} s, so ${leaders[component]}. ${remedy(component, where)}`;
      }
      await pause(lookMs, signal);
    }
  }

  async function kubeletProblem(
    { name, isControlPlane }: LeaseHolders,
    kube: Kube,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const lease = await readLease({ namespace: "kube-node-lease", name }, kube, signal);
    const late = lease && lateness("kubelet", lease);
    if (lease !== undefined && late === undefined) return undefined;
    // A kubelet that starts may report its Node some seconds before it renews its lease.
    const node = await orMissing(kube.get(nodes, { name }, { signal: withDeadline(signal, readMs) }));
    // NodeReady reports a missing Node.
    if (node === undefined) return undefined;
    const reportedAt = node.status?.conditions?.find(({ type }) => type === "Ready")?.lastHeartbeatTime;
    if (Math.abs(now() - Date.parse(reportedAt ?? "")) < leastDurationSeconds * 1000) return undefined;
    const what = late === undefined ? "has no lease" : `has not renewed its lease for ${late.seconds} s`;
    // A worker cannot see whether the datastore accepts writes.
    const when = isControlPlane ? undefined : "See 'k8s status' on a control plane. If that is ready";
    return `kubelet ${what}, so Pods do not start on this node. ${remedy("kubelet", "", when)}`;
  }

  return async (holders, kube, signal) => {
    const components = holders.isControlPlane ? (Object.keys(leaders) as (keyof typeof leaders)[]) : [];
    const found = await Promise.all([
      ...components.map((component) => leaderProblem(component, holders, kube, signal)),
      kubeletProblem(holders, kube, signal),
    ]);
    const problems = found.filter((problem) => problem !== undefined);
    if (problems.length === 0) return { ok: true, reason: "Renewed", message: "all leases are fresh" };
    return { ok: false, reason: "NotRenewed", message: problems.join("; ") };
  };
}

const readLease = (ref: LeaseRef, kube: Kube, signal: AbortSignal): Promise<Lease | undefined> =>
  orMissing(kube.get(leases, ref, { signal: withDeadline(signal, readMs) })).then((lease) =>
    lease?.spec?.renewTime === undefined ? undefined : lease,
  );

async function orMissing<T>(object: Promise<T>): Promise<T | undefined> {
  try {
    return await object;
  } catch (error) {
    if (isKind(error, "not-found")) return undefined;
    throw error;
  }
}
