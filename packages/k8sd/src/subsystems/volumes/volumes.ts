import type { Core } from "../../core/core.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { clusterOpener } from "./cluster.ts";
import { createMoveExecutors } from "./move/executors.ts";
import { moveOperation } from "./move/plan.ts";
import { createNodeCalls } from "./node-calls.ts";
import { manageVolumes } from "./provision/manage-volumes.ts";
import { volumeRoutes } from "./routes.ts";

/** Volumes on the nodes' disks that have a size, grow, and move between nodes. */
export function createVolumes(core: Core): Subsystem {
  const closing = new AbortController();
  const calls = createNodeCalls(core, closing.signal);
  const open = clusterOpener(core, calls.ask);
  return {
    routes: volumeRoutes(core, open, calls),
    operations: [
      operation(moveOperation, { input: storedAsIs(), executors: createMoveExecutors(open), usesMember: true }),
    ],
    memberControllers: (member) => [member.hasApiServer && member.afterApiServer(manageVolumes(core, open))],
    close: async () => closing.abort(),
  };
}
