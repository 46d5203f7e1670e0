import type { PurgePlan, PurgeRequest } from "@k8sd/api-types";
import { toMs } from "@k8sd/lib/duration.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { requireKubernetes } from "../../../core/node/require-kubernetes.ts";
import { type AuditedRequest, createAuditedStart } from "../../../core/operations/start-audited.ts";
import { findUserObjects } from "./find-user-objects.ts";
import { planPurge } from "./plan.ts";

/** `k8s disable --purge`: lists the users' objects of the features' CRDs, and deletes the confirmed ones. */
export function createPurge(deps: Pick<NodeContext, "runner" | "audit" | "member" | "connections">) {
  const start = createAuditedStart(deps, "purge", () => ({}));
  const find = async (features: readonly string[], signal: AbortSignal) =>
    findUserObjects(await requireKubernetes(deps, "purge features"), features, signal);
  return {
    async plan(features: readonly string[], signal: AbortSignal): Promise<PurgePlan> {
      return { objects: (await find(features, signal)).map(({ resource: _resource, ...object }) => object) };
    },

    run: ({ features, uids, timeout }: PurgeRequest, by: AuditedRequest) =>
      start(by, toMs(timeout), async (signal) => {
        const confirmed = new Set(uids);
        const objects = (await find(features, signal)).filter(({ uid }) => confirmed.has(uid));
        return {
          plan: planPurge({ objects }, by.requestId),
          audit: { action: "features.purge", details: { features: features.join(", "), objects: objects.length } },
        };
      }),
  };
}
