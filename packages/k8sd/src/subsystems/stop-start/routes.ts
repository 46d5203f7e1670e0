import { stopStartResponse } from "@k8sd/api-types";
import { toMs } from "@k8sd/lib/duration.ts";
import type { Core } from "../../core/core.ts";
import { type Endpoint, starts } from "../../core/http/endpoint.ts";
import { createAuditedStart } from "../../core/operations/start-audited.ts";
import { planStart, planStop } from "./plan.ts";

export function stopStartRoutes(deps: Pick<Core, "runner" | "audit" | "self">): readonly Endpoint[] {
  const responseOf = (result: unknown) => stopStartResponse.parse(result);
  const stop = createAuditedStart(deps, "stop", responseOf);
  const start = createAuditedStart(deps, "start", responseOf);
  return [
    starts("stopNode", (by, { timeout }) =>
      stop(by, toMs(timeout), async () => ({
        plan: planStop(deps.self(), by.requestId),
        audit: { action: "node.stop", details: {} },
      })),
    ),
    starts("startNode", (by, { timeout }) =>
      start(by, toMs(timeout), async () => ({
        plan: planStart(by.requestId),
        audit: { action: "node.start", details: {} },
      })),
    ),
  ];
}
