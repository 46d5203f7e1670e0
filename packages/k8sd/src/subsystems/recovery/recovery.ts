import type { Core } from "../../core/core.ts";
import { processStartedAt } from "../../core/host/processes.ts";
import { storedFields } from "../../core/node/stored-node.ts";
import { operation } from "../../core/operations/operation.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { listMembers } from "../membership/join/datastore.ts";
import type { Recovery } from "./api.ts";
import { createRecoveryApi } from "./api.ts";
import { createRecoverExecutors, createRejoinExecutors } from "./executors.ts";
import { createDataLossCheck } from "./find-data-loss.ts";
import { followEpoch } from "./follow-epoch.ts";
import { recoverOperation, rejoinOperation } from "./plan.ts";
import { replaceLostData } from "./replace-lost-data.ts";
import { recoveryRoutes } from "./routes.ts";

/** Recovery from a lost quorum, and the return of control planes whose data is outdated or lost. */
export function createRecovery(core: Core): Subsystem & { readonly api: Recovery } {
  const { audit, copies, host, identity, journal, log, nodeForm, notices, now, paths, runner } = core;
  const findLoss = createDataLossCheck({
    paths,
    services: host.services,
    ageOf: async (pid) => {
      const at = now();
      const startedAt = await processStartedAt(pid, at);
      return startedAt === undefined ? undefined : at - startedAt;
    },
  });
  const api = createRecoveryApi({ paths, member: core.member, copies, findLoss, audit, runner, now });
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
      replaceLostData({
        audit,
        copies,
        findLoss,
        log,
        notices,
        now,
        runner,
        member: core.active,
        isBusy: core.isBusy,
        etcdMembers: listMembers,
      }),
    ],
  };
}
