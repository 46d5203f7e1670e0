import { randomUUID } from "node:crypto";
import { isKind } from "@k8sd/lib/app-error.ts";
import type { Core } from "../../core/core.ts";
import { isStopped, nodeReadiness } from "../../core/kube/node-readiness.ts";
import { type Node, nodes } from "../../core/kube/resources.ts";
import { quorumAdvice } from "../../core/peers/quorum-advice.ts";
import type { Migration } from "../datastore/migrate/migrate.ts";
import { createInvitations } from "./add-node/invitations.ts";
import { createInvitationStore } from "./add-node/store.ts";
import { createBootstrap } from "./bootstrap/bootstrap.ts";
import { createMembers } from "./join/admit-member.ts";
import { createJoin } from "./join/join.ts";
import { createLeave } from "./leave/leave.ts";
import { createCleanUpMember } from "./remove/clean-up-member.ts";
import { createDeadWatch } from "./remove/find-dead-nodes.ts";
import { createRemove } from "./remove/remove.ts";
import { createDeadNodes } from "./remove/remove-dead-nodes.ts";
import { createTokenService } from "./tokens/token-service.ts";

export type MembershipApi = ReturnType<typeof createMembershipApi>;

export function createMembershipApi(core: Core, migration: Migration) {
  const { audit, connections, contact, host, identity, kube, log, member, now, paths, seal } = core;

  async function findNode(name: string, signal: AbortSignal): Promise<Node | undefined> {
    return (await kube())?.get(nodes, { name }, { signal }).catch((error: unknown) => {
      if (isKind(error, "not-found")) return undefined;
      throw error;
    });
  }

  const joinTokens = createTokenService({
    connections,
    hasKubernetesNode: async (name, signal) => (await findNode(name, signal)) !== undefined,
    seal,
    audit,
    clusterCert: paths.clusterCert,
    contact,
    now,
  });
  const removal = createRemoval(core, joinTokens.admission.release);
  return {
    bootstrap: createBootstrap(core),
    join: createJoin(core),
    joinTokens,
    /** Tokens of `k8s add-node`, as in MicroK8s. */
    invitations: createInvitations({
      host,
      identity,
      member,
      audit,
      log,
      now,
      store: createInvitationStore(core.db),
      joinTokens,
    }),
    /** The cluster's side of a join. */
    members: createMembers({
      paths,
      host,
      connections,
      tokens: joinTokens,
      seal,
      kube,
      audit,
      migration,
      contact,
      self: member,
      now,
    }),
    removal,
    deadNodes: createDeadNodes({
      watch: createDeadWatch({ liveness: core.liveness, elapsed: () => performance.now() }),
      link: core.copies.clientFor,
      isSpared: async (name, signal) => {
        const node = await findNode(name, signal);
        return node !== undefined && (nodeReadiness(name, node).ok || isStopped(node));
      },
      connections,
      remove: removal.remove,
      audit,
      log,
    }),
  };
}

/** Everything that ends a membership: removing another node, leaving, and cleaning up after a removal by others. */
function createRemoval(core: Core, release: (nodeId: string, signal: AbortSignal) => Promise<void>) {
  const { connections, now, runner, self } = core;
  const leave = createLeave(core);
  const quorumRemedy = () => quorumAdvice(self().spec, core);
  return {
    remove: createRemove({ runner, connections, self, leave: leave.begin, release, quorumRemedy, now }),
    leave: leave.leave,
    cleanUp: createCleanUpMember(core),
    /** Cleans up after the cluster has removed this node. */
    wasRemoved: async (): Promise<void> => {
      core.log.warn("The cluster removed this node, cleaning up");
      const { result } = await leave.wasRemoved(randomUUID());
      // Not awaited, because the clean-up stops the controller that calls this.
      result.catch(() => {
        // Logged by the runner; the controller tries again.
      });
    },
  };
}
