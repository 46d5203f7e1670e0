import { errorText } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import type { SnapPackage } from "../../core/host/snap-package.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

const hourMs = 3_600_000;
/** A node that has left the cluster is refreshed again after this time. */
const heldHours = 72;
/** A node that joins finds the hold of the others, and the first node gets its own soon after the second one has joined. */
const lookMs = 60_000;

/**
 * Keeps snapd from refreshing the snap by itself while the cluster has several nodes. Their timers are the same, so all nodes would
 * restart at the same moment.
 */
export function holdRefresh(
  snap: Pick<SnapPackage, "hold">,
  { members, log }: { readonly members: () => readonly Pick<KnownMember, "state">[]; readonly log: Logger },
): Controller {
  let renewAt = 0;
  return {
    name: "hold-refresh",
    reconcile: async (signal) => {
      const isShared = members().filter(({ state }) => state === "active").length > 1;
      if (!isShared || performance.now() < renewAt) return lookMs;
      await snap.hold(heldHours, signal).catch((error: unknown) => {
        signal.throwIfAborted();
        // snapd before 2.58 has no such option.
        log.warn({ error: errorText(error) }, "Cannot hold automatic refreshes of the snap");
      });
      renewAt = performance.now() + 24 * hourMs;
      return lookMs;
    },
  };
}
