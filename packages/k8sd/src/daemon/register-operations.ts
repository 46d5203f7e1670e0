import type { KnownConfig } from "../core/node/cluster-config.ts";
import { connectDatastore } from "../core/node/connections.ts";
import type { MemberRuntime, NodeContext } from "../core/node/context.ts";
import { nodeFacts } from "../core/node/spec.ts";
import { storedFields, storedNode } from "../core/node/stored-node.ts";
import { storedAsIs } from "../core/operations/plan.ts";
import { connectToAnyControlPlane } from "../core/peers/any-control-plane.ts";
import { peerClientOf } from "../core/peers/client.ts";
import type { ControlPlanePeers } from "../core/peers/control-planes.ts";
import type { Roster } from "../core/peers/roster.ts";
import { createAddressExecutors } from "../subsystems/address/executors.ts";
import { setAddressOperation } from "../subsystems/address/plan.ts";
import { createFetchExecutors } from "../subsystems/backup/fetch-executors.ts";
import { fetchSnapshotOperation } from "../subsystems/backup/fetch-plan.ts";
import { createRebuildExecutors, createRestoreExecutors } from "../subsystems/backup/restore/restore-executors.ts";
import { rebuildOperation, restoreOperation } from "../subsystems/backup/restore/restore-plan.ts";
import { createSaveExecutors } from "../subsystems/backup/save-executors.ts";
import { saveSnapshotOperation } from "../subsystems/backup/save-plan.ts";
import { workerArgv } from "../subsystems/backup/worker-argv.ts";
import { createUpdateExecutors } from "../subsystems/configuration/apply/executors.ts";
import { updateOperation } from "../subsystems/configuration/apply/plan.ts";
import { createConfigureExecutors } from "../subsystems/configuration/change/executors.ts";
import { configureOperation } from "../subsystems/configuration/change/plan.ts";
import { createMigrateExecutors } from "../subsystems/datastore/migrate/executors.ts";
import { migrateOperation } from "../subsystems/datastore/migrate/plan.ts";
import { createImportExecutors } from "../subsystems/images/executors.ts";
import { importImagesOperation } from "../subsystems/images/plan.ts";
import { createBootstrapExecutors } from "../subsystems/membership/bootstrap/executors.ts";
import { createJoinExecutors } from "../subsystems/membership/join/executors.ts";
import { joinOperation } from "../subsystems/membership/join/plan.ts";
import { createLeaveExecutors } from "../subsystems/membership/leave/executors.ts";
import { leaveOperation, storedLeave } from "../subsystems/membership/leave/plan.ts";
import { createRemoveExecutors } from "../subsystems/membership/remove/executors.ts";
import { removeOperation } from "../subsystems/membership/remove/plan.ts";
import { createRecoverExecutors, createRejoinExecutors } from "../subsystems/recovery/executors.ts";
import { recoverOperation, rejoinOperation } from "../subsystems/recovery/plan.ts";
import { createUpgradeExecutors } from "../subsystems/upgrade/executors.ts";
import { upgradeOperation } from "../subsystems/upgrade/plan.ts";
import type { createRemoval } from "./create-removal.ts";

export interface OperationsDeps extends NodeContext {
  readonly runtime: MemberRuntime;
  readonly removal: ReturnType<typeof createRemoval>;
  readonly roster: Pick<Roster, "members" | "replace">;
  readonly peers: ControlPlanePeers["peers"];
  /** The cluster's configuration as this node knows it. */
  readonly config: Pick<KnownConfig, "hear">;
  /** Deletes this node's copies of the ledger and the mesh's data. */
  readonly forgetCluster: () => Promise<void>;
}

/** Registers the executors of each operation and the stored form of its input. */
export function registerOperations(deps: OperationsDeps): void {
  const { connections, nodeKey, now, peers, removal, roster, runner } = deps;
  const { clusterCert } = deps.host.paths;
  const common = (module: string) => ({ ...deps, connect: connectDatastore, log: deps.log.child({ module }) });
  const setUp = common("set-up");
  const node = storedNode(nodeFacts(deps));
  runner.register(rebuildOperation, {
    input: node,
    executors: { ...createBootstrapExecutors(setUp), ...createRebuildExecutors(setUp) },
  });
  runner.register(joinOperation, {
    input: node,
    executors: createJoinExecutors({ ...setUp, link: (input) => peerClientOf(input, { nodeKey }) }),
  });
  runner.register(configureOperation, {
    input: storedAsIs(),
    executors: createConfigureExecutors(deps),
  });
  runner.register(removeOperation, {
    input: storedAsIs(),
    executors: createRemoveExecutors({ connections, now, cleanUp: removal.cleanUp }),
  });
  runner.register(leaveOperation, {
    input: storedLeave,
    executors: createLeaveExecutors({ ...common("removal"), link: removal.others, announce: removal.announce }),
  });
  runner.register(recoverOperation, {
    input: storedFields(["before", "after"], node),
    executors: createRecoverExecutors(common("recovery")),
  });
  runner.register(rejoinOperation, {
    input: storedFields(["after"], node),
    executors: createRejoinExecutors(common("recovery")),
  });
  runner.register(migrateOperation, {
    input: storedFields(["before", "after"], node),
    executors: createMigrateExecutors(common("migration")),
  });
  runner.register(saveSnapshotOperation, {
    input: storedAsIs(),
    executors: createSaveExecutors({ ...common("snapshot"), worker: workerArgv() }),
  });
  runner.register(upgradeOperation, {
    input: storedAsIs(),
    executors: createUpgradeExecutors({ ...common("upgrade"), worker: workerArgv() }),
  });
  runner.register(importImagesOperation, {
    input: storedAsIs(),
    executors: createImportExecutors(deps),
  });
  runner.register(fetchSnapshotOperation, {
    input: storedAsIs(),
    executors: createFetchExecutors(common("snapshot")),
  });
  runner.register(restoreOperation, {
    input: storedFields(["before", "after"], node),
    executors: createRestoreExecutors(common("snapshot")),
  });
  runner.register(updateOperation, {
    input: storedFields(["before", "after"], node),
    executors: createUpdateExecutors(common("update")),
  });
  runner.register(setAddressOperation, {
    input: storedFields(["before", "after"], node),
    executors: createAddressExecutors({
      ...common("address"),
      peers,
      link: (input) => connectToAnyControlPlane(input, { members: roster.members(), nodeKey, clusterCert }),
    }),
  });
}
