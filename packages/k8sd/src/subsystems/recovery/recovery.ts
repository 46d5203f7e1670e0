import type { Core } from "../../core/core.ts";
import { processStartedAt } from "../../core/host/processes.ts";
import { storedFields } from "../../core/node/stored-node.ts";
import { operation } from "../../core/operations/operation.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import type { Recovery } from "./api.ts";
import { createRecoveryApi } from "./api.ts";
import { createRecoverExecutors, createRejoinExecutors } from "./executors.ts";
import { followEpoch } from "./follow-epoch.ts";
import { recoverOperation, rejoinOperation } from "./plan.ts";
import { recoveryRoutes } from "./routes.ts";

/** Recovery from a lost quorum, and the return of the other control planes after it. */
export function createRecovery(core: Core): Subsystem & { readonly api: Recovery } {
  const { audit, copies, host, identity, journal, log, nodeForm, notices, now, paths, runner } = core;
  const api = createRecoveryApi(core);
  return {
    api,
    routes: recoveryRoutes(api),
    operations: [
      operation(recoverOperation, {
        input: storedFields(["before", "after"], nodeForm),
        executors: createRecoverExecutors(core),
      }),
      operation(rejoinOperation, { input: storedFields(["after"], nodeForm), executors: createRejoinExecutors(core) }),
    ],
    controllers: [
      followEpoch({
        audit,
        copies,
        identity,
        journal,
        log,
        notices,
        now,
        paths,
        runner,
        member: core.active,
        heardEpoch: core.mesh.epoch,
        etcdStartedAt: async (signal) => {
          const { pid } = await host.services.status("etcd", signal);
          return pid === undefined ? undefined : processStartedAt(pid, now());
        },
      }),
    ],
  };
}
