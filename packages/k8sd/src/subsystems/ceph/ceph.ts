import type { Core } from "../../core/core.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { createConnectCeph } from "./connect.ts";
import { createConnectCephExecutors } from "./executors.ts";
import { connectCephOperation } from "./plan.ts";
import { cephRoutes } from "./routes.ts";

/** StorageClasses for an existing Ceph cluster. */
export function createCeph(core: Core): Subsystem {
  return {
    routes: cephRoutes(createConnectCeph(core)),
    operations: [
      operation(connectCephOperation, {
        input: storedAsIs(),
        executors: createConnectCephExecutors(core),
        usesMember: true,
      }),
    ],
  };
}
