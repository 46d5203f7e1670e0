import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Paths } from "../../core/host/paths.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { withPathsOf } from "../../core/node/spec.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { archivesIn, type FailedImports, type ImportState, importImages, isShared } from "./import-images.ts";

/** Pods that need a missing image try again within five minutes. */
const lookMs = 60_000;
/** Between two looks for new files. */
const glanceMs = 2_000;
const failedMs = 10_000;

/**
 * Imports new image archives, and deleted images of an archive.
 * @param state gives the order of shared archives, and tells others what could not be imported
 */
export function importLocalArchives(
  node: () => Pick<LocalNode, "spec">,
  { host, log, notices }: Pick<NodeContext, "host" | "log"> & { readonly notices: Pick<Notices, "set"> },
  state: ImportState = { failed: new Map() },
): Controller {
  const { failed } = state;
  let last: { readonly files: string; readonly at: number } | undefined;
  return {
    name: "import-local-archives",
    reconcile: async (signal) => {
      const machine = withPathsOf(node(), host);
      const files = (await describeFiles(machine.paths)) + JSON.stringify([...(state.shared ?? [])]);
      const isKnown = last?.files === files && performance.now() - last.at < lookMs;
      if (isKnown && failed.size === 0) return glanceMs;
      await importImages(machine, log, signal, state).finally(() =>
        notices.set("LocalImagesImported", noticeOf(failed, machine.paths)),
      );
      last = { files, at: performance.now() };
      return failed.size === 0 ? glanceMs : failedMs;
    },
  };
}

/** The controller that downloads shared archives reports those. */
function noticeOf(failed: FailedImports, { images }: Paths): Notice | undefined {
  const [first, ...others] = [...failed].filter(([name]) => !isShared(name));
  if (first === undefined) return undefined;
  const [name, { reason }] = first;
  const more = others.length === 0 ? "" : ` The log of k8sd names ${others.length} more.`;
  const message = `cannot import ${join(images, name)}: ${reason.slice(0, 500)}. Replace or delete the file.${more}`;
  return { reason: "Failed", message, harmless: true };
}

async function describeFiles(paths: Paths): Promise<string> {
  const files = await Promise.all(
    (await archivesIn(paths)).map(async (path) => {
      const { size, mtimeMs } = await stat(join(paths.images, path)).catch(() => ({ size: 0, mtimeMs: 0 }));
      return [path, size, mtimeMs];
    }),
  );
  return JSON.stringify(files);
}
