import { randomUUID } from "node:crypto";
import type { DeadMembersResponse } from "@k8sd/api-types";
import { errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import { removeDeadAfter } from "../../../core/config/remove-dead-after.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { isTaken, withClusterLock } from "../../../core/ledger/lock.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";
import type { Connections } from "../../../core/node/connections.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import { recordAudit, systemActor } from "../../../core/node-db/record-audit.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { OperationRun } from "../../../core/operations/runner.ts";
import type { PeerClient } from "../../../core/peers/client.ts";
import { type DeadView, type DeadWatch, findLongDead, type LongDead } from "./find-dead-nodes.ts";
import type { RemoveOrder } from "./remove.ts";

export interface DeadNodesDeps {
  readonly watch: DeadWatch;
  /** Connects to the control plane at this address. */
  readonly link: (address: string) => Promise<Pick<PeerClient, "ask">>;
  /** True when the node was stopped on purpose, or when its kubelet reports to Kubernetes, so that only k8sd is missing. */
  readonly isSpared: (name: string, signal: AbortSignal) => Promise<boolean>;
  readonly connections: () => Connections;
  readonly remove: (
    order: RemoveOrder,
    options: { readonly requestId: string },
  ) => Pick<OperationRun<unknown>, "result">;
  readonly audit: Pick<Audit, "record">;
  readonly log: Logger;
}

/** A healthy control plane answers in milliseconds. */
const askMs = 5_000;
/** Reads only memory unless a member is dead. */
const periodMs = 5_000;
/** Removing a dead node is short, because nothing is drained. */
const removeMs = 120_000;

/**
 * Removes members that have been dead for the time in the cluster's configuration, one at a time. The ledger is read
 * with a quorum first, so a partitioned minority removes nothing.
 */
export function createDeadNodes(deps: DeadNodesDeps) {
  async function look(self: string, signal: AbortSignal): Promise<LongDead | undefined> {
    const own = deps.watch.look();
    if (own.size === 0) return undefined;
    const ledger = createLedger(await deps.connections().datastore());
    const afterMs = removeDeadAfter(await ledger.config(signal));
    if (afterMs === undefined || ![...own.values()].some((deadMs) => deadMs >= afterMs)) return undefined;
    const members = await ledger.members(signal);
    const others = members.filter(
      ({ id, role, state }) => id !== self && role === "control-plane" && state === "active" && !own.has(id),
    );
    const answers = await Promise.all(
      others.map(async (member): Promise<readonly [string, DeadView][]> => {
        try {
          return [[member.id, await askDead(member, signal)]];
        } catch (error) {
          signal.throwIfAborted();
          deps.log.debug({ member: member.name, error: errorText(error) }, "Cannot read the dead members of a peer");
          return [];
        }
      }),
    );
    const views = new Map([[self, own], ...answers.flat()]);
    for (const candidate of findLongDead({ members, views, afterMs })) {
      if (!(await deps.isSpared(candidate.name, signal))) return candidate;
    }
    return undefined;
  }

  async function askDead({ k8sdAddress }: MemberRecord, signal: AbortSignal): Promise<DeadView> {
    const link = await deps.link(k8sdAddress);
    const { members } = await link.ask("deadMembers", undefined, withDeadline(signal, askMs));
    return new Map(members.map((member) => [member.id, member["dead-ms"]]));
  }

  async function remove({ id, name, deadMs }: LongDead): Promise<void> {
    deps.log.warn({ member: name, deadMs }, "Removing a dead member");
    const order = { name: id, force: false, timeoutMs: removeMs };
    const { result } = deps.remove(order, { requestId: randomUUID() });
    recordAudit(deps.audit, systemActor, { action: "member.remove-dead", details: { name, id, deadMs } }, result);
    await result;
  }

  async function removeOne(self: string, signal: AbortSignal): Promise<void> {
    if ((await look(self, signal)) === undefined) return;
    const lock = { name: "long-dead", signal, waitMs: 0 };
    try {
      await withClusterLock(await deps.connections().datastore(), lock, async (held) => {
        // Another control plane may have removed this member or another one since.
        const found = await look(self, held);
        if (found !== undefined) await remove(found);
      });
    } catch (error) {
      // Another control plane holds the lock and removes the member.
      if (!isTaken(error)) throw error;
    }
  }

  return {
    /** The dead members as this node sees them, for the other control planes. */
    dead: (): DeadMembersResponse => ({
      members: [...deps.watch.look()].map(([id, deadMs]) => ({ id, "dead-ms": Math.round(deadMs) })),
    }),

    /** @param self ID of this node */
    controller: (self: string): Controller => ({
      name: "remove-dead-nodes",
      reconcile: async (signal) => {
        await removeOne(self, signal);
        return periodMs;
      },
    }),
  };
}
