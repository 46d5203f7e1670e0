import type { Notice, Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { Changes } from "../changes.ts";
import type { FenceFiles } from "./files.ts";
import { watchdogAnnotation } from "./marks.ts";
import type { FencePromise } from "./promise.ts";

export interface FenceReportDeps {
  /** True while the cluster's configuration or this node's own asks for a guard. */
  readonly isFenced: () => boolean;
  readonly controlPlanes: () => number;
  /** URLs of the API servers that the guard asks when its own is down. */
  readonly otherServers: () => readonly string[];
  readonly files: FenceFiles;
  readonly promise: Pick<FencePromise, "withdraw">;
  readonly notices: Pick<Notices, "set">;
  /** Of the configuration. */
  readonly changes: Changes;
}

const periodMs = 5_000;

/** Shows the state of this node's guard, and finishes the withdrawal of one that was switched off without the cluster. */
export function reportFence(deps: FenceReportDeps): Controller {
  const { files, notices } = deps;

  async function noticeOf(isArmed: boolean, isHeld: boolean): Promise<Notice | undefined> {
    if (isHeld) {
      const message =
        "kubelet and all Pods are stopped until this node reaches the Kubernetes API and is not out of service, because failover is 'fenced'";
      return { reason: "Fenced", message };
    }
    if (!deps.isFenced()) return undefined;
    const found = isArmed ? undefined : await files.watchdog();
    if (found !== undefined && "problem" in found) {
      const message = `StatefulSets will not leave this node when it dies, because it has no watchdog: ${found.problem}`;
      return { reason: "NoWatchdog", message, harmless: true };
    }
    const refusal = isArmed ? await files.refusal() : undefined;
    if (refusal !== undefined) {
      const message = `StatefulSets will not leave this node when it dies, because it cannot annotate its Node with ${watchdogAnnotation}: ${refusal}`;
      return { reason: "AnnotationRefused", message, harmless: true };
    }
    if (deps.controlPlanes() >= 3) return undefined;
    const message =
      "this node stops its Pods when one control plane is down for 35 s. Add control planes up to three, or run 'k8s set failover=stateless'";
    return { reason: "FewControlPlanes", message, harmless: true };
  }

  return {
    name: "report-fence",
    reconcile: async (signal) => {
      using next = deps.changes.next();
      await files.setServers(deps.isFenced() ? deps.otherServers() : undefined);
      const isArmed = await files.isArmed();
      const isHeld = isArmed && (await files.permit()) === undefined;
      notices.set("Fencing", await noticeOf(isArmed, isHeld));
      if (isHeld && !deps.isFenced()) {
        await deps.promise.withdraw(signal);
        await files.disarm();
        return 0;
      }
      await next.wait(isArmed || deps.isFenced() ? periodMs : Number.POSITIVE_INFINITY, signal);
      return 0;
    },
  };
}
