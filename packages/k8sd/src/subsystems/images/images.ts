import type { Core } from "../../core/core.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import { resyncMs, wokenBy } from "../../core/operations/triggers.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { createImagesApi } from "./api.ts";
import { downloadSharedArchives } from "./download-shared-archives.ts";
import { createImportExecutors } from "./executors.ts";
import type { ImportState } from "./import-images.ts";
import { importLocalArchives } from "./import-local-archives.ts";
import { importImagesOperation } from "./plan.ts";
import { archivesPrefix } from "./records.ts";
import { imageRoutes } from "./routes.ts";

/** A worker asks a control plane for new images, which watches the datastore. */
const idleMs = { worker: 10_000, "control-plane": 5_000 };

/** Imports image archives and shares them between nodes. */
export function createImages(core: Core): Subsystem {
  const api = createImagesApi(core);
  return {
    routes: imageRoutes(api),
    operations: [
      operation(importImagesOperation, {
        input: storedAsIs(),
        executors: createImportExecutors(core),
        usesMember: true,
      }),
    ],
    memberControllers: (member) => {
      if (!member.node.kubernetes) return [];
      const state: ImportState = { failed: new Map() };
      return [
        importLocalArchives(core.self, core, state),
        wokenBy(
          downloadSharedArchives({
            host: core.host,
            notices: core.notices,
            state,
            idleMs: idleMs[member.role],
            ...(member.isControlPlane && { emptyMs: resyncMs }),
            report: async (report, signal) =>
              member.isControlPlane
                ? api.report(report, { key: core.nodeKey.fingerprint }, signal)
                : (await core.controlPlane()).ask("reportImages", report, signal),
            fetch: async (id, from, signal) => (await core.controlPlane()).archive(id, from, signal),
            isBusy: core.isBusy,
          }),
          member.onKeys(archivesPrefix),
        ),
      ];
    },
  };
}
