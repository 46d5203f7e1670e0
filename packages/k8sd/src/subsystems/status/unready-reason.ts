import { bounds, type ClusterStatus } from "@k8sd/api-types";
import { excerpt } from "@k8sd/lib/excerpt.ts";

/** Why a node is not ready; "" when it is. */
export function unreadyReason({ ready, conditions = [] }: Pick<ClusterStatus, "ready" | "conditions">): string {
  if (ready) return "";
  const missing = conditions
    .filter(({ ok, harmless, "caused-by": cause }) => !ok && !harmless && cause === undefined)
    .map(({ name, reason, message }) => `${name}: ${message || reason}`);
  // A control plane refuses a report with a longer text.
  return excerpt(missing.join("; "), bounds.text) || "it has no conditions yet";
}
