import type { Core } from "../../core/core.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { createStartExecutors, createStopExecutors } from "./executors.ts";
import { forgetStopIfRunning } from "./forget-stop.ts";
import { startOperation, stopOperation } from "./plan.ts";
import { stopStartRoutes } from "./routes.ts";
import { showStopped } from "./show-stopped.ts";

/** `k8s stop` and `k8s start`. A stopped node runs only k8sd, and k8sd only its local socket. */
export function createStopStart(core: Core): Subsystem {
  return {
    routes: stopStartRoutes(core),
    operations: [
      operation(stopOperation, { input: storedAsIs(), executors: createStopExecutors(core) }),
      operation(startOperation, { input: storedAsIs(), executors: createStartExecutors(core) }),
    ],
    prepare: (signal) => forgetStopIfRunning(core, signal).finally(() => showStopped(core)),
  };
}
