import type { Notices } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { PeerClient } from "../../core/peers/client.ts";
import { forgottenNotice, interpretMembership } from "../../core/peers/interpret-membership.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

export interface MembershipCheckDeps {
  readonly members: () => readonly KnownMember[];
  /** Undefined when there is no other control plane. */
  readonly link: () => Promise<Pick<PeerClient, "membership" | "advance"> | undefined>;
  readonly notices: Pick<Notices, "set">;
  /** Called when the cluster has removed this node: starts the clean-up. */
  readonly removed: () => Promise<void>;
}

type Self = Pick<LocalNode, "nodeId" | "epoch" | "incarnation" | "declined"> & {
  readonly spec: Pick<LocalNode["spec"], "role">;
};

/** Interval between questions while this node is leaving. */
const leavingMs = 500;
/** Interval between questions while this node is not seen leaving. */
const askMs = 10_000;
const condition = "Membership";

/**
 * Notices that the cluster removed this node, also while it was away. Only answers of control planes with the cluster's
 * certificate count, and no answer changes nothing. When the cluster does not know this membership, a notice asks the
 * administrator to act.
 */
export function checkOwnMembership(read: () => Self, deps: MembershipCheckDeps): Controller {
  let askedAt = Number.NEGATIVE_INFINITY;

  async function ask(signal: AbortSignal): Promise<void> {
    const link = await deps.link();
    if (link === undefined) return;
    const self = read();
    const answer = await link.membership(signal);
    switch (interpretMembership(self, answer)) {
      case "removed":
        return deps.removed();
      case "forgotten":
        deps.notices.set(condition, forgottenNotice(self, self.spec.role, answer));
        return;
      case "unfinished":
        // The join was acknowledged before the recovery, so it is repeated while the reservation lasts.
        if (answer.state === "reserved") await link.advance("begin", signal);
        await link.advance("commit", signal);
        return;
      case "member":
        deps.notices.set(condition, undefined);
        return;
      case "stale":
        return;
    }
  }

  return {
    name: "check-own-membership",
    reconcile: async (signal) => {
      const leaving = deps.members().some(({ id, state }) => id === read().nodeId && state === "leaving");
      const leftMs = askedAt + askMs - performance.now();
      if (!leaving && leftMs > leavingMs) return leftMs;
      askedAt = performance.now();
      await ask(signal);
      return leaving ? leavingMs : askMs;
    },
  };
}
