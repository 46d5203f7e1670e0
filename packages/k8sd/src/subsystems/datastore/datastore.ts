import { datastoreKind } from "../../core/components/datastore-kind.ts";
import type { Core } from "../../core/core.ts";
import { datastoreOptions } from "../../core/node/connections.ts";
import { storedFields } from "../../core/node/stored-node.ts";
import { operation } from "../../core/operations/operation.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import type { CertificatesApi } from "../certificates/api.ts";
import { createDatastoreHealth, type DatastoreHealth } from "./health.ts";
import { maintainDatastore } from "./maintain-datastore.ts";
import { createMigrateExecutors } from "./migrate/executors.ts";
import type { Migration } from "./migrate/migrate.ts";
import { createMigration } from "./migrate/migrate.ts";
import { migrateOperation } from "./migrate/plan.ts";
import { datastoreRoutes } from "./routes.ts";
import { watchDisk } from "./watch-disk.ts";

/** The datastore's status, its defragmentation, and migration between engines. */
export function createDatastore(
  core: Core,
  uses: { readonly certificates: CertificatesApi },
): Subsystem & { readonly api: Migration & { readonly health: DatastoreHealth } } {
  const { host, member, runner, journal, paths, log, now } = core;
  const api = createMigration({
    host,
    member,
    runner,
    journal,
    sealKey: uses.certificates.sealKey,
    datastore: () => core.connections().datastore(),
  });
  const health = createDatastoreHealth(core);
  return {
    api: { ...api, health },
    routes: datastoreRoutes(api, health),
    operations: [
      operation(migrateOperation, {
        input: storedFields(["before", "after"], core.nodeForm),
        executors: createMigrateExecutors(core),
      }),
    ],
    memberControllers: ({ node: { spec }, isControlPlane, datastore }) => {
      if (!isControlPlane || datastoreKind(spec.datastore) === "external") return [];
      return [
        maintainDatastore({ connect: () => datastoreOptions(spec), datastore, log, now }),
        watchDisk(spec.datastore.engine === "etcd" ? paths.etcd : paths.datastore, core),
      ];
    },
    metrics: api.metrics,
  };
}
