import type { RestorePlanRequest } from "@k8sd/api-types";
import { toMs } from "@k8sd/lib/duration.ts";
import { cleanHostname } from "../../core/config/hostname.ts";
import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import { orBadRequest } from "../../core/http/errors.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { recordAudit } from "../../core/node-db/record-audit.ts";
import type { Snapshots } from "./api.ts";
import type { Restore } from "./restore/restore.ts";

export function backupRoutes(
  snapshots: Snapshots,
  restore: Restore,
  audit: Pick<Audit, "record">,
): readonly Endpoint[] {
  return [
    answers("createSnapshotKey", ({ signal }, request) => snapshots.createKey(request, signal)),
    answers("listSnapshots", ({ signal }, request) => snapshots.list(request, signal)),
    starts("saveSnapshot", ({ requestId }, { timeout, ...order }) =>
      snapshots.save(
        { ...order, origin: order.keep === 0 ? "manual" : "rotating", timeoutMs: toMs(timeout) },
        { requestId },
      ),
    ),
    starts("fetchSnapshot", ({ requestId }, { timeout, ...order }) =>
      snapshots.fetch({ ...order, timeoutMs: toMs(timeout) }, { requestId }),
    ),
    answers("snapshotStore", ({ signal }) => snapshots.store(signal)),
    answers("setSnapshotStore", async ({ signal }, request) => {
      await snapshots.setStore(request, signal);
      return {};
    }),
    answers("snapshotSchedule", ({ signal }) => snapshots.schedule(signal)),
    answers("setSnapshotSchedule", async ({ signal }, request) => {
      await snapshots.setSchedule(request, signal);
      return {};
    }),
    answers("planRestore", ({ signal }, request) =>
      restore.planRestore({ ...toOrder(request), force: false, timeoutMs: 0 }, signal),
    ),
    starts("restoreSnapshot", ({ requestId, caller }, { force, timeout, ...request }) => {
      const run = restore.restore({ ...toOrder(request), force, timeoutMs: toMs(timeout) }, { requestId });
      recordAudit(audit, caller, { action: "snapshot.restore", details: { path: request.path } }, run.result);
      return run;
    }),
  ];
}

/** Without a name, the node keeps its own. */
function toOrder({ name, ...request }: RestorePlanRequest): RestorePlanRequest {
  return { ...request, name: name === "" ? "" : orBadRequest(() => cleanHostname(name)) };
}
