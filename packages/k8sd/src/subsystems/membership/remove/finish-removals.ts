import { isTaken, withClusterLock } from "../../../core/ledger/lock.ts";
import type { Connections } from "../../../core/node/connections.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { resyncMs } from "../../../core/operations/triggers.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import type { CleanUpMember } from "./clean-up-member.ts";

export interface LeavingDeps {
  readonly connections: Pick<Connections, "datastore">;
  readonly members: () => readonly KnownMember[];
  readonly cleanUp: CleanUpMember;
  readonly now: () => number;
}

/** While a member is leaving. */
const periodMs = 500;
/** Drain time when the node leaves by itself or the operation that removed it has ended. */
const drainMs = 60_000;

/**
 * Finishes removals: of members that leave by themselves, whose removal was interrupted, or whose join was abandoned.
 * Any other control plane does it, one at a time per member.
 */
export function finishRemovals(self: string, deps: LeavingDeps): Controller {
  async function finish(member: KnownMember, signal: AbortSignal): Promise<void> {
    const lock = { name: `leaving/${member.id}`, signal, waitMs: 0 };
    await withClusterLock(await deps.connections.datastore(), lock, async (held) => {
      const context = { signal: held, progress: () => {} };
      if (!(member.removal?.force ?? false)) await deps.cleanUp.drain(member, drainMs, context);
      await deps.cleanUp.leaveDatastore(member, context);
      await deps.cleanUp.deleteNode(member, context);
      await deps.cleanUp.forget(member, context);
    });
  }

  return {
    name: "finish-removals",
    reconcile: async (signal) => {
      const due = deps
        .members()
        .filter(({ id, state, removal }) => id !== self && state === "leaving" && (removal?.until ?? 0) <= deps.now());
      // In parallel, so that a member that cannot leave or drains slowly does not delay the others.
      const results = await Promise.allSettled(due.map((member) => finish(member, signal)));
      const failed = results.find((result) => result.status === "rejected" && !isTaken(result.reason));
      if (failed?.status === "rejected") throw failed.reason;
      return deps.members().some(({ state }) => state === "leaving") ? periodMs : resyncMs;
    },
  };
}
