import { toMs } from "@k8sd/lib/duration.ts";
import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { Recovery } from "./api.ts";

export function recoveryRoutes(api: Recovery): readonly Endpoint[] {
  return [
    answers("datastoreCopy", ({ signal }) => api.copy(signal)),
    answers("clusterEpoch", async () => api.epoch()),
    answers("recoveryPlan", ({ signal }) => api.plan(signal)),
    starts("recover", ({ requestId, caller }, { force, timeout }) =>
      api.recover({ force, timeoutMs: toMs(timeout) }, { requestId, caller }),
    ),
  ];
}
