import { stopStartResponse } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { toMs } from "@k8sd/lib/duration.ts";
import type { Core } from "../../core/core.ts";
import { type Endpoint, starts } from "../../core/http/endpoint.ts";
import { createAuditedStart } from "../../core/operations/start-audited.ts";
import { planStart, planStop } from "./plan.ts";

export function stopStartRoutes(deps: Pick<Core, "runner" | "audit" | "self" | "original">): readonly Endpoint[] {
  const responseOf = (result: unknown) => stopStartResponse.parse(result);
  const stop = createAuditedStart(deps, "stop", responseOf);
  const start = createAuditedStart(deps, "start", responseOf);
  /** @param purpose completes "cannot" */
  const refuseCopy = (purpose: string): void => {
    const original = deps.original();
    if (original === undefined) return;
    throw new AppError("conflict", `cannot ${purpose}: this machine is a copy of ${original.name}`, {
      remedy: "See 'k8s status'.",
    });
  };
  return [
    starts("stopNode", (by, { timeout }) =>
      stop(by, toMs(timeout), async () => {
        refuseCopy("stop the node");
        return { plan: planStop(deps.self(), by.requestId), audit: { action: "node.stop", details: {} } };
      }),
    ),
    starts("startNode", (by, { timeout }) =>
      start(by, toMs(timeout), async () => {
        refuseCopy("start the node");
        return { plan: planStart(by.requestId), audit: { action: "node.start", details: {} } };
      }),
    ),
  ];
}
