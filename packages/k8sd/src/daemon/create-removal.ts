import { randomUUID } from "node:crypto";
import type { AdvanceRequest } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { createLedger } from "../core/ledger/ledger.ts";
import type { ContactOf } from "../core/mesh/contact.ts";
import type { NodeContext } from "../core/node/context.ts";
import type { LocalNode } from "../core/node/record.ts";
import { connectToAnyControlPlane } from "../core/peers/any-control-plane.ts";
import type { PeerClient } from "../core/peers/client.ts";
import { quorumAdvice } from "../core/peers/quorum-advice.ts";
import type { Roster } from "../core/peers/roster.ts";
import { createLeave } from "../subsystems/membership/leave/leave.ts";
import { createCleanUpMember } from "../subsystems/membership/remove/clean-up-member.ts";
import { createRemove } from "../subsystems/membership/remove/remove.ts";
import { removeOrphans } from "../subsystems/membership/remove/remove-orphans.ts";

export interface RemovalDeps extends NodeContext {
  readonly roster: Roster;
  readonly contact: ContactOf;
  readonly release: (nodeId: string, signal: AbortSignal) => Promise<void>;
}

/**
 * Wires everything that ends a membership: removing another node, leaving, and cleaning up after a removal by others.
 */
export function createRemoval(deps: RemovalDeps) {
  const { host, runner, roster, nodeKey, connections, now } = deps;
  const self = (): LocalNode => deps.member().node;
  const link = (): Promise<PeerClient | undefined> =>
    connectToAnyControlPlane(self(), { members: roster.members(), nodeKey, clusterCert: host.paths.clusterCert });
  const others = async (): Promise<PeerClient> => {
    const found = await link();
    if (found !== undefined) return found;
    throw new AppError("unavailable", "cannot ask the cluster: no other control plane is known");
  };

  /** Records that this node is leaving. A control plane writes to the ledger, a worker asks a control plane to. */
  async function announce({ force }: { readonly force: boolean }, signal: AbortSignal): Promise<void> {
    const { nodeId, spec } = self();
    if (spec.role === "worker") {
      const order: AdvanceRequest = { action: "leave", ...(force ? { force } : {}) };
      await (await others()).ask("advanceMember", order, signal);
      return;
    }
    const ledger = createLedger(await connections().datastore());
    await ledger.leave(nodeId, now(), signal, { force, until: now() });
  }

  const cleanUp = createCleanUpMember({ self, connections, members: roster.members, now });
  const quorumRemedy = () => quorumAdvice(self().spec, { members: roster.members, contact: deps.contact });
  const leave = createLeave({ runner, self, original: deps.original, members: roster.members });
  const remove = createRemove({
    runner,
    connections,
    self,
    leave: leave.begin,
    release: deps.release,
    quorumRemedy,
    now,
  });

  return {
    remove,
    leave: leave.leave,
    cleanUp,
    announce,
    others,
    orphans: removeOrphans({ ...deps, self }),
    link,
    /** Cleans up after the cluster has removed this node. */
    wasRemoved: async (): Promise<void> => {
      deps.log.warn("The cluster removed this node, cleaning up");
      const { result } = await leave.wasRemoved(randomUUID());
      // Not awaited, because the clean-up stops the controller that calls this.
      result.catch(() => {
        // Logged by the runner; the controller tries again.
      });
    },
  };
}
