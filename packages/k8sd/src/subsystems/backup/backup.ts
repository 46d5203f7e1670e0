import type { Core } from "../../core/core.ts";
import { storedFields } from "../../core/node/stored-node.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { createSnapshots } from "./api.ts";
import { createFetchExecutors } from "./fetch-executors.ts";
import { fetchSnapshotOperation } from "./fetch-plan.ts";
import { createRevocationsCopy } from "./restore/copy-revocations.ts";
import { createRestore } from "./restore/restore.ts";
import { createRebuildExecutors, createRestoreExecutors } from "./restore/restore-executors.ts";
import { rebuildSteps, restoreOperation } from "./restore/restore-plan.ts";
import { backupRoutes } from "./routes.ts";
import { createSaveExecutors } from "./save-executors.ts";
import { saveSnapshotOperation } from "./save-plan.ts";
import { saveScheduledSnapshots } from "./save-scheduled-snapshots.ts";

/** Snapshots: saving them, on a schedule too, in a directory or in S3, and restoring them. */
export function createBackup(core: Core): Subsystem {
  const { members, nodeForm, notices, log, now } = core;
  const snapshots = createSnapshots(core);
  const revocations = createRevocationsCopy(core.paths);
  return {
    routes: backupRoutes(snapshots, createRestore(core, revocations), core.audit),
    operations: [
      operation(saveSnapshotOperation, { input: storedAsIs(), executors: createSaveExecutors(core) }),
      operation(fetchSnapshotOperation, { input: storedAsIs(), executors: createFetchExecutors(core) }),
      operation(restoreOperation, {
        input: storedFields(["before", "after"], nodeForm),
        executors: createRestoreExecutors(core),
      }),
      operation(rebuildSteps, { input: nodeForm, executors: createRebuildExecutors(core) }),
    ],
    memberControllers: ({ node, isControlPlane, datastore }) => [
      isControlPlane && revocations.controller(datastore),
      isControlPlane && saveScheduledSnapshots(node.nodeId, { snapshots, members, notices, log, now }),
    ],
  };
}
