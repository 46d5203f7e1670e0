import { isKind } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { leases } from "../../core/kube/resources.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

export interface LeaderLeasesDeps {
  readonly kube: () => Promise<Pick<KubeClient, "get" | "patch">>;
  readonly members: () => readonly Pick<KnownMember, "id" | "role" | "state">[];
  /** No process of the component is older than this time, in milliseconds since the Unix epoch. */
  readonly runsSince: (component: string, signal: AbortSignal) => Promise<number>;
}

const programs = ["kube-controller-manager", "kube-scheduler"] as const;
/** Until the roster has this node. */
const waitMs = 500;
const doneMs = 3_600_000;

/**
 * On the only control plane, releases the leader leases of ended processes, as after a boot or a restore. The programs would wait half a
 * minute for their predecessors, while Services point to the old addresses of Pods. With several control planes, the holder may be
 * alive and have another time.
 */
export function releaseLeaderLeases(self: string, { kube, members, runsSince }: LeaderLeasesDeps): Controller {
  async function release(name: string, signal: AbortSignal): Promise<void> {
    const client = await kube();
    const ref = { namespace: "kube-system", name };
    try {
      const { metadata, spec } = await client.get(leases, ref, { signal });
      const isOld = Date.parse(spec?.renewTime ?? "") < (await runsSince(name, signal));
      if (!spec?.holderIdentity || !isOld) return;
      const patch = { metadata: { resourceVersion: metadata?.resourceVersion }, spec: { holderIdentity: "" } };
      await client.patch(leases, ref, patch, { signal });
    } catch (error) {
      // The program has not led yet, or has taken the lease meanwhile.
      if (!isKind(error, "not-found") && !isKind(error, "conflict")) throw error;
    }
  }

  return {
    name: "release-leader-leases",
    reconcile: async (signal) => {
      const controlPlanes = members().filter(({ role, state }) => role === "control-plane" && state !== "removed");
      if (!controlPlanes.some(({ id }) => id === self)) return waitMs;
      if (controlPlanes.length === 1) for (const name of programs) await release(name, signal);
      return doneMs;
    },
  };
}
