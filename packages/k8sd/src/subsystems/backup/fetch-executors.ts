import { open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { exists, namesIn, sizeIfThere } from "@k8sd/lib/read-file.ts";
import { ensureDirectory, syncDirectory } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import type { Host } from "../../core/host/host.ts";
import { conflictsError } from "../../core/host/preflight.ts";
import type { Executors, StepContext } from "../../core/operations/plan.ts";
import { type FetchInput, type FetchStep, partOf } from "./fetch-plan.ts";
import { checkSnapshotFile } from "./format/file.ts";
import { pathOf } from "./list.ts";
import { createS3Store, type S3Store } from "./s3/client.ts";
import type { S3Options } from "./s3/request.ts";

export interface FetchDeps {
  readonly host: Pick<Host, "paths" | "preflight">;
  readonly log: Logger;
  readonly now: () => number;
}

/** Disk space that stays free for the node. */
const spareBytes = 64 * 1024 * 1024;

export function createFetchExecutors(deps: FetchDeps): Executors<FetchStep, FetchInput, S3Options> {
  const { host, log } = deps;
  const storeOf = ({ secret }: StepContext<FetchInput, S3Options>): S3Store => createS3Store(secret, deps);

  /** How much of the snapshot exists already. */
  async function existingPart(input: FetchInput): Promise<"whole" | "part" | "none"> {
    if (await exists(pathOf(input))) return "whole";
    return (await exists(partOf(input))) ? "part" : "none";
  }

  /** Removes parts of other downloads that were never continued. */
  async function removeOtherParts({ directory, name }: FetchInput): Promise<void> {
    if (directory !== host.paths.snapshots) return;
    const parts = (await namesIn(directory)).filter((each) => each.startsWith(".") && each.endsWith(".part"));
    for (const part of parts) if (part !== `.${name}.part`) await rm(join(directory, part), { force: true });
  }

  return {
    "find-snapshot": {
      run: async (_step, context) => {
        const input = context.input;
        const bytes = await storeOf(context).size(input.name, context.signal);
        await ensureDirectory(input.directory, 0o700);
        await removeOtherParts(input);
        if ((await existingPart(input)) === "whole") return;
        const have = (await sizeIfThere(partOf(input))) ?? 0;
        const freeDisk = [{ path: input.directory, bytes: Math.max(bytes - have, 0) + spareBytes }];
        const conflicts = await host.preflight.system({ freeDisk }, context.signal);
        if (conflicts.length > 0) throw conflictsError("fetch a snapshot", conflicts);
      },
    },

    "fetch-content": {
      run: async (_step, context) => {
        const input = context.input;
        const { signal } = context;
        const before = await existingPart(input);
        if (before === "whole") return;
        const [store, path] = [storeOf(context), partOf(input)];
        const tell = (done: number, of: number): void => context.progress({ done, of, note: "bytes" });
        await store.getFile(input.name, path, signal, tell);
        if (before === "none") return;
        try {
          await checkSnapshotFile(path, signal);
        } catch (error) {
          signal.throwIfAborted();
          // The continued download does not match its first part.
          log.warn({ name: input.name, error: errorText(error) }, "Restarting the download of a snapshot");
          await rm(path, { force: true });
          await store.getFile(input.name, path, signal, tell);
        }
      },
    },

    "check-content": {
      run: async (_step, context) => {
        const input = context.input;
        const there = (await existingPart(input)) === "whole";
        try {
          await checkSnapshotFile(there ? pathOf(input) : partOf(input), context.signal);
        } catch (error) {
          context.signal.throwIfAborted();
          if (!there) await rm(partOf(input), { force: true });
          const what = there ? `${pathOf(input)} exists already and is damaged` : `${input.name} is damaged`;
          throw new AppError("invalid", `cannot fetch the snapshot: ${what}: ${errorText(error)}`, {
            cause: error,
            remedy: there ? "Delete that file, and fetch it again." : "Fetch another snapshot.",
          });
        }
      },
    },

    "name-file": {
      run: async (_step, context) => {
        const input = context.input;
        if ((await existingPart(input)) === "part") {
          await syncFile(partOf(input));
          await rename(partOf(input), pathOf(input));
          await syncDirectory(input.directory);
        }
        context.commit(() => {});
      },
    },
  };
}

/** The content has to be on disk before the final name. */
async function syncFile(path: string): Promise<void> {
  const handle = await open(path, "r+");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
