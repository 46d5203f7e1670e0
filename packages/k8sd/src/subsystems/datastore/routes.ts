import { toMs } from "@k8sd/lib/duration.ts";
import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import type { Migration } from "./migrate/migrate.ts";

export function datastoreRoutes(migration: Migration): readonly Endpoint[] {
  return [
    answers("datastoreStatus", ({ signal }) => migration.report(signal)),
    starts("migrateDatastore", ({ requestId }, { to, "datastore-servers": servers, timeout, ...pems }) =>
      migration.migrate({ to, servers, pems, timeoutMs: toMs(timeout) }, { requestId }),
    ),
  ];
}
