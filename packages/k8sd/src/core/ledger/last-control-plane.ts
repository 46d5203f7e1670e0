import { AppError } from "@k8sd/lib/app-error.ts";
import type { StoredMember } from "./records.ts";

type Candidate = Pick<StoredMember, "id" | "role" | "state">;

/** Returns an active control plane that keeps the cluster when the member goes. */
export function remainingControlPlane<M extends Candidate>(id: string, members: readonly M[]): M | undefined {
  return members.find((other) => other.id !== id && other.role === "control-plane" && other.state === "active");
}

const lostKey =
  " Your datastore keeps the data, but this deletes the key of its encrypted Secrets: run 'k8s snapshot save' first, and copy the snapshot and its key from this node.";

/**
 * The last control plane cannot be removed, because its removal would end the cluster.
 * @param leavesSecrets true when encrypted Secrets would stay in an external datastore
 */
export function refuseLastControlPlane(
  member: Candidate & { readonly name: string },
  members: readonly Candidate[],
  action: "remove" | "leave with",
  leavesSecrets = false,
): void {
  if (member.role !== "control-plane" || member.state !== "active") return;
  if (remainingControlPlane(member.id, members) !== undefined) return;
  throw new AppError("conflict", `cannot ${action} ${member.name}: it is the last control plane of the cluster`, {
    remedy: `Join another control plane first, or end the cluster with 'k8s leave --force' on this node.${leavesSecrets ? lostKey : ""}`,
  });
}
