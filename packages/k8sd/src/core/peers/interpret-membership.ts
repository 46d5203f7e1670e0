import type { MembershipResponse } from "@k8sd/api-types";
import type { Notice } from "../node/notices.ts";
import type { LocalNode } from "../node/record.ts";

type Own = Pick<LocalNode, "epoch" | "incarnation" | "declined">;

export type MembershipStatus =
  | "member"
  /** The node was removed and has to clean up. */
  | "removed"
  /** The cluster has no record of this membership, although nobody removed the node. */
  | "forgotten"
  /** The cluster's data is from before the join was finished. */
  | "unfinished"
  /** The answer is from an earlier epoch, or from a recovery that this node declined. */
  | "stale";

/**
 * Interprets the cluster's record of a node that is a member by its own record. After a recovery from older data, the cluster
 * may not know of the node's join, or only of an earlier removal.
 */
export function interpretMembership(
  { epoch = 1, incarnation = 1, declined = [] }: Own,
  answer: MembershipResponse,
): MembershipStatus {
  if (answer.epoch < epoch) return "stale";
  if (answer.recovery !== undefined && declined.includes(answer.recovery)) return "stale";
  const isEarlier = answer.incarnation < incarnation;
  switch (answer.state) {
    case "active":
    case "leaving":
      return "member";
    case "removed":
      return isEarlier ? "forgotten" : "removed";
    case "reserved":
    case "joining":
      return isEarlier ? "forgotten" : "unfinished";
    case "unknown":
      return "forgotten";
  }
}

/** Tells administrators about a forgotten membership. The node changes nothing by itself. */
export function forgottenNotice(own: Own, role: "control-plane" | "worker", answer: MembershipResponse): Notice {
  const leave = role === "worker" ? "'k8s leave'" : "'k8s leave --force'";
  const remedy = `What runs here goes on. Run ${leave} on this node, then join it again with a new token`;
  if (answer.epoch > (own.epoch ?? 1)) {
    return {
      reason: "RecoveredFromOlderCopy",
      message: `the cluster was recovered (epoch ${answer.epoch}) from a copy of its data that is older than this node's membership. ${remedy}`,
    };
  }
  return { reason: "NotKnown", message: `the cluster has no record of this node. ${remedy}` };
}
