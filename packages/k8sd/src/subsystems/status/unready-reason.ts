import type { ClusterStatus } from "@k8sd/api-types";

/** Why a node is not ready; "" when it is. */
export function unreadyReason({ ready, conditions = [] }: Pick<ClusterStatus, "ready" | "conditions">): string {
  if (ready) return "";
  const missing = conditions
    .filter(({ ok, harmless, "caused-by": cause }) => !ok && !harmless && cause === undefined)
    .map(({ name, reason, message }) => `${name}: ${message || reason}`);
  return missing.join("; ") || "it has no conditions yet";
}
