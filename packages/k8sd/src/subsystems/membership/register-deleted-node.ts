import type { Logger } from "pino";
import { annotation, annotationFlag } from "../../core/config/annotations.ts";
import { readArgs } from "../../core/host/services/read-args.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import { followObjects } from "../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { nodes } from "../../core/kube/resources.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";

export interface RegisterNodeDeps {
  readonly self: () => LocalNode;
  /** The API server, as the node's kubelet. */
  readonly kube: () => Promise<Pick<KubeClient, "list" | "watch"> & Disposable>;
  /** Asks the ledger itself, because this node's copy may not show yet that its removal has begun. */
  readonly isActive: (signal: AbortSignal) => Promise<boolean>;
  readonly isBusy: () => boolean;
  readonly services: Pick<ServiceManager, "status" | "restart">;
  readonly notices: Pick<Notices, "set">;
  readonly log: Pick<Logger, "warn">;
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

/** While the Node is missing. */
const lookMs = 2_000;
/** Time for a kubelet that has just started to register. It doubles with each restart that does not help. */
const registerMs = 30_000;
const longestWaitMs = 600_000;
const condition = "NodeRegistered";

/**
 * Restarts kubelet when this member's Node was deleted, because kubelet registers only at its start. Its Pods keep running:
 * Kubernetes deletes the Pods of a missing Node only after 40 s.
 */
export function registerDeletedNode(deps: RegisterNodeDeps): Controller {
  const { notices, services } = deps;
  let waitMs = registerMs;
  let missingSince: number | undefined;

  async function untilMissing(name: string, signal: AbortSignal): Promise<void> {
    using client = await deps.kube();
    const missing = new AbortController();
    const seen = (found: ReadonlyMap<string, true>): void => {
      if (found.size === 0) missing.abort();
      else {
        [waitMs, missingSince] = [0, undefined];
        notices.set(condition, undefined);
      }
    };
    const either = AbortSignal.any([signal, missing.signal]);
    await followObjects(client, nodes, () => true as const, seen, either, {
      fieldSelector: `metadata.name=${name}`,
    }).catch((error: unknown) => {
      if (!missing.signal.aborted) throw error;
    });
  }

  function report(name: string, remedy: string): void {
    const message = `the Node ${name} is missing in Kubernetes. ${remedy}. To remove the node for good, run 'k8s remove-node ${name}' on a control plane`;
    notices.set(condition, { reason: "NodeMissing", message });
  }

  return {
    name: "register-deleted-node",
    reconcile: async (signal) => {
      const { name } = deps.self().spec;
      await untilMissing(name, signal);
      missingSince ??= deps.now();
      if (deps.now() - missingSince < waitMs || deps.isBusy()) return lookMs;
      if (!(await deps.isActive(signal))) return lookMs;
      const obstacle = await findObstacle(deps.self());
      if (obstacle !== undefined) {
        report(name, obstacle);
        return registerMs;
      }
      // A kubelet that does not run registers at its next start.
      if ((await services.status("kubelet", signal)).state !== "running") return registerMs;
      deps.log.warn({ node: name }, "The Node is missing, restarting kubelet");
      report(name, "k8sd has restarted kubelet to register it; if it stays missing, read the log of kubelet");
      await services.restart("kubelet", signal);
      [waitMs, missingSince] = [Math.min(Math.max(2 * waitMs, registerMs), longestWaitMs), deps.now()];
      return lookMs;
    },
  };
}

/** @returns the remedy when someone else is responsible for the Node */
async function findObstacle({ config, spec }: LocalNode): Promise<string | undefined> {
  const args = await readArgs(spec.paths, "kubelet");
  if (args.get("--register-node") === "false") return "kubelet has --register-node=false, so create the Node yourself";
  // The machines' manager would not delete the Node a second time.
  if (!annotationFlag(config, annotation.skipNodeCleanupOnRemove)) return undefined;
  return "Another controller deletes this cluster's Nodes, so k8sd leaves it. Restart kubelet to register it again";
}
