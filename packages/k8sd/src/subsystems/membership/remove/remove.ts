import type { Empty, OperationEvent } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { drainTime } from "../../../core/kube/drain.ts";
import { refuseLastControlPlane } from "../../../core/ledger/last-control-plane.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";
import type { Connections } from "../../../core/node/connections.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { oncePerRequest } from "../../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../../core/operations/runner.ts";
import { startWhenIdle } from "../../../core/operations/start-when-idle.ts";
import { checkQuorumWithout, findLostQuorum } from "./etcd-quorum.ts";
import { findMember } from "./find-member.ts";
import { planRemove, type RemoveInput } from "./plan.ts";

export interface RemoveOrder {
  /** Name, ID or address. */
  readonly name: string;
  readonly force: boolean;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

export interface RemoveDeps {
  readonly runner: Pick<Runner, "find" | "start" | "abandon">;
  readonly connections: () => Connections;
  readonly self: () => LocalNode;
  /** Starts a leave of this node. */
  readonly leave: (order: Omit<RemoveOrder, "name">, requestId: string) => Promise<OperationRun>;
  /** Releases the reservation of a node that is not a member yet. */
  readonly release: (nodeId: string, signal: AbortSignal) => Promise<void>;
  /** What to do when the datastore has no quorum. */
  readonly quorumRemedy: () => string;
  readonly now: () => number;
}

/** Upper limit of a caller's timeout. */
const maxRemoveMs = 3_600_000;
/** Time to find the member and check etcd's quorum. */
const checkMs = 10_000;

type Tell = (event: OperationEvent) => void;

/** Removes a node from the cluster, also one that is down. */
export function createRemove(deps: RemoveDeps) {
  /** Queues removals that are requested at the same time. */
  async function begin(order: RemoveOrder, requestId: string, tell: Tell): Promise<OperationRun | undefined> {
    const timeoutMs = Math.min(order.timeoutMs === 0 ? maxRemoveMs : order.timeoutMs, maxRemoveMs);
    const signal = AbortSignal.timeout(timeoutMs);
    return startWhenIdle(() => beginNow({ ...order, timeoutMs }, requestId), {
      kind: "remove",
      requestId,
      signal,
      tell,
    });
  }

  async function beginNow(order: RemoveOrder, requestId: string): Promise<OperationRun | undefined> {
    const self = deps.self();
    const signal = AbortSignal.timeout(checkMs);
    const members = await membersOf(order.name, self, signal);
    const member = findMember(members, order.name);
    // Clients repeat a removal by force until it succeeds, also for a node that never joined.
    if (member === undefined && !order.force) throw unknown(order.name, members);
    if (member === undefined || member.state === "removed") return undefined;
    if (member.state === "reserved") {
      await deps.release(member.id, signal);
      return undefined;
    }
    refuseLastControlPlane(member, members, "remove");
    if (order.force) await abandonGraceful(member);
    if (member.id === self.nodeId) return await deps.leave(order, requestId);
    const managedEtcd = self.spec.datastore.engine === "etcd";
    const standsStill =
      managedEtcd && member.role === "control-plane" && (await costsQuorum(member, members, order.force, signal));
    const { timeoutMs } = order;
    const { id, name, role, addresses } = member;
    const input = {
      member: { id, name, role, addresses },
      force: order.force,
      drainMs: drainTime(timeoutMs),
      until: deps.now() + timeoutMs,
    };
    const plan = planRemove(input, { kubernetes: self.kubernetes, managedEtcd, standsStill }, requestId);
    return deps.runner.start(plan, { timeoutMs });
  }

  /** A removal without force may wait for Pods or the API server, which would delay this one. */
  function abandonGraceful({ id, name }: MemberRecord): Promise<void> {
    const reason = new AppError("cancelled", `cannot finish remove of ${name}: it is removed by force now`);
    const isGraceful = (input: object): boolean => {
      const { member, force } = input as RemoveInput;
      return member.id === id && !force;
    };
    return deps.runner.abandon(["remove"], reason, isGraceful);
  }

  async function membersOf(who: string, { spec }: LocalNode, signal: AbortSignal) {
    try {
      return await createLedger(await deps.connections().datastore()).members(signal);
    } catch (error) {
      if (spec.datastore.engine !== "etcd" || !(error instanceof AppError)) throw error;
      throw new AppError(error.kind, `cannot remove ${who}: the datastore does not answer: ${error.message}`, {
        remedy: `${deps.quorumRemedy()}; --force is of no use before.`,
        cause: error,
      });
    }
  }

  /** Returns true only with force; without it, a lost quorum is an error. */
  async function costsQuorum(
    member: MemberRecord,
    members: readonly MemberRecord[],
    force: boolean,
    signal: AbortSignal,
  ): Promise<boolean> {
    const others = members.flatMap(({ role, state, addresses: [address] }) =>
      role === "control-plane" && state === "active" && address !== undefined ? [address] : [],
    );
    const removal = { spec: deps.self().spec, member, others };
    const deadline = withDeadline(signal, checkMs);
    if (force) return (await findLostQuorum(removal, deadline)) !== undefined;
    await checkQuorumWithout(removal, deadline);
    return false;
  }

  const asked = oncePerRequest<Empty>(deps.runner, () => ({}));
  return (order: RemoveOrder, { requestId }: { readonly requestId: string }): OperationRun<Empty> =>
    asked.run(requestId, (tell) => begin(order, requestId, tell));
}

function unknown(who: string, members: readonly MemberRecord[]): AppError {
  const names = members.flatMap(({ name, state }) => (state === "removed" ? [] : [name]));
  return new AppError("not-found", `cannot remove ${JSON.stringify(who)}: no node has this name, ID or address`, {
    field: "name",
    remedy: `The nodes are ${names.sort().join(", ")}.`,
  });
}
