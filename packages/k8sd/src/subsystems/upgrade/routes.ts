import { toMs } from "@k8sd/lib/duration.ts";
import { answers, starts } from "../../core/http/endpoint.ts";

export const upgrade = [
  answers("planUpgrade", ({ domain, signal }) => domain.upgrade.plan(signal)),
  answers("upgradeStatus", ({ domain, signal }) => domain.upgrade.status(signal)),
  starts("applyUpgrade", ({ domain, ...options }, { snapshot, timeout }) =>
    domain.upgrade.apply({ snapshot, timeoutMs: toMs(timeout) }, options),
  ),
  answers("changeUpgrade", ({ domain, caller, signal }, { paused }) =>
    domain.upgrade.setPaused(paused, caller, signal),
  ),
  answers("abortUpgrade", ({ domain, caller, signal }) => domain.upgrade.abort(caller, signal)),
  answers("reportRelease", ({ domain, caller, signal }, report) => domain.upgrade.report(report, caller, signal)),
];
