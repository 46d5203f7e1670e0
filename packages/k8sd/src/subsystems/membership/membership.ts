import type { Core } from "../../core/core.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import { wokenBy } from "../../core/operations/triggers.ts";
import type { Member, Subsystem } from "../../core/subsystem.ts";
import type { Migration } from "../datastore/migrate/migrate.ts";
import type { MembershipApi } from "./api.ts";
import { createMembershipApi } from "./api.ts";
import { createBootstrapExecutors } from "./bootstrap/executors.ts";
import { bootstrapOperation } from "./bootstrap/plan.ts";
import { checkOwnMembership } from "./check-own-membership.ts";
import { followApiServers } from "./follow-api-servers.ts";
import { followLedger } from "./follow-ledger.ts";
import { createJoinExecutors } from "./join/executors.ts";
import { joinOperation } from "./join/plan.ts";
import { announceLeave } from "./leave/announce.ts";
import { createLeaveExecutors } from "./leave/executors.ts";
import { leaveOperation, storedLeave } from "./leave/plan.ts";
import { pollMembers } from "./poll-members.ts";
import { registerDeletedNode } from "./register-deleted-node.ts";
import { createRemoveExecutors } from "./remove/executors.ts";
import { finishRemovals } from "./remove/finish-removals.ts";
import { removeOperation } from "./remove/plan.ts";
import { removeOrphans } from "./remove/remove-orphans.ts";
import { bootstrapRoutes } from "./routes/bootstrap.ts";
import { joinTokenRoutes } from "./routes/join-tokens.ts";
import { memberRoutes } from "./routes/members.ts";
import { sweepJoinTokens } from "./tokens/sweep-join-tokens.ts";

/** Bootstrap, join, leave and removal, join tokens, and this node's view of the members. */
export function createMembership(
  core: Core,
  uses: { readonly datastore: Migration },
): Subsystem & { readonly api: MembershipApi } {
  const { config, connections, members, mesh, notices, now, roster } = core;
  const api = createMembershipApi(core, uses.datastore);
  const { cleanUp, wasRemoved } = api.removal;
  const orphans = removeOrphans(core);
  const leaveExecutors = createLeaveExecutors({
    host: core.host,
    log: core.log,
    identity: core.identity,
    notices,
    roster,
    runner: core.runner,
    runtime: core.runtime,
    forgetCluster: core.forgetCluster,
    controlPlane: core.controlPlane,
    announce: (how, signal) => announceLeave(core, how, signal),
  });

  const onControlPlane = (member: Member): readonly Controller[] => [
    followLedger(member.node, { roster, datastore: member.datastore, config, seen: mesh.publish }),
    sweepJoinTokens(api.joinTokens),
    wokenBy(finishRemovals(member.node.nodeId, { connections: member, members, cleanUp, now }), roster.onChange),
    orphans,
    api.deadNodes.controller(member.node.nodeId),
  ];

  const keepRegistered = ({ node, isControlPlane, datastore, kubeAs }: Member): Controller =>
    registerDeletedNode({
      self: core.self,
      kube: kubeAs("kubelet"),
      isActive: async (signal) => {
        const own = isControlPlane
          ? await createLedger(await datastore()).member(node.nodeId, signal)
          : await (await core.controlPlane()).membership(signal);
        return own?.state === "active";
      },
      isBusy: core.isBusy,
      services: core.host.services,
      notices,
      log: core.log,
      now: () => performance.now(),
    });

  return {
    api,
    routes: [...bootstrapRoutes(api), ...joinTokenRoutes(api), ...memberRoutes(api, core.audit)],
    operations: [
      operation(bootstrapOperation, { input: core.nodeForm, executors: createBootstrapExecutors(core) }),
      operation(joinOperation, { input: core.nodeForm, executors: createJoinExecutors(core) }),
      operation(leaveOperation, { input: storedLeave, executors: leaveExecutors }),
      operation(removeOperation, {
        input: storedAsIs(),
        executors: createRemoveExecutors({ connections, now, cleanUp }),
        usesMember: true,
      }),
    ],
    controllers: [api.invitations.controller],
    memberControllers: (member) => [
      wokenBy(
        checkOwnMembership(core.self, { members, notices, link: core.link, removed: wasRemoved }),
        roster.onChange,
      ),
      member.node.kubernetes && member.afterApiServer(keepRegistered(member)),
      ...(member.isControlPlane
        ? onControlPlane(member)
        : [pollMembers(core.self, core), member.node.kubernetes && followApiServers(member.node, core)]),
    ],
    close: api.invitations.close,
  };
}
