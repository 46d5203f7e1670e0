import { toMs } from "@k8sd/lib/duration.ts";
import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { UpgradeApi } from "./api.ts";

export function upgradeRoutes(api: UpgradeApi): readonly Endpoint[] {
  return [
    answers("planUpgrade", ({ signal }) => api.plan(signal)),
    answers("upgradeStatus", ({ signal }) => api.status(signal)),
    starts("applyUpgrade", (options, { snapshot, timeout }) =>
      api.apply({ snapshot, timeoutMs: toMs(timeout) }, options),
    ),
    answers("changeUpgrade", ({ caller, signal }, { paused }) => api.setPaused(paused, caller, signal)),
    answers("abortUpgrade", ({ caller, signal }) => api.abort(caller, signal)),
    answers("reportRelease", ({ caller, signal }, report) => api.report(report, caller, signal)),
  ];
}
