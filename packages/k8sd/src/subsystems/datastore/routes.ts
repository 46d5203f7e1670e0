import { toMs } from "@k8sd/lib/duration.ts";
import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { DatastoreHealth } from "./health.ts";
import type { Migration } from "./migrate/migrate.ts";
import { isHighlyAvailable } from "./responding-members.ts";

export function datastoreRoutes(migration: Migration, health: DatastoreHealth): readonly Endpoint[] {
  return [
    answers("datastoreStatus", async ({ signal }) => {
      const [report, summary] = await Promise.all([migration.report(signal), health.summary(signal)]);
      // A migration pauses writes on purpose, and the report says so.
      return report.migration === undefined ? { ...report, ...summary } : report;
    }),
    answers("highAvailability", async ({ signal }) => ({
      "high-availability": isHighlyAvailable(await health.voters(signal)),
    })),
    starts("migrateDatastore", ({ requestId }, { to, "datastore-servers": servers, timeout, ...pems }) =>
      migration.migrate({ to, servers, pems, timeoutMs: toMs(timeout) }, { requestId }),
    ),
  ];
}
