import type { Core } from "../../core/core.ts";
import { starts } from "../../core/http/endpoint.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { createConnectCeph } from "./connect.ts";
import { createConnectCephExecutors } from "./executors.ts";
import { connectCephOperation } from "./plan.ts";

/** StorageClasses for an existing Ceph cluster. */
export function createCeph(core: Core): Subsystem {
  const connect = createConnectCeph(core);
  return {
    routes: [starts("connectCeph", (context, request) => connect(request, context))],
    operations: [
      operation(connectCephOperation, {
        input: storedAsIs(),
        executors: createConnectCephExecutors(core),
        usesMember: true,
      }),
    ],
  };
}
