import { createWriteStream } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { join, relative } from "node:path";
import { pipeline } from "node:stream/promises";
import type { ArchiveProgress, ImagesReport, ImagesReportResponse } from "@k8sd/api-types";
import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { exists, namesIn, sizeIfThere } from "@k8sd/lib/read-file.ts";
import { ensureDirectory, syncDirectory } from "@k8sd/lib/write-file.ts";
import type { Host } from "../../core/host/host.ts";
import { conflictsError } from "../../core/host/preflight.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { PeerClient } from "../../core/peers/client.ts";
import { ownArchitecture, runsOn } from "./architectures.ts";
import { spaceFor } from "./executors.ts";
import { readImageArchive } from "./image-archive.ts";
import { type ImportState, isDue } from "./import-images.ts";
import { type ImportedArchives, isCurrent, readImportedArchives } from "./imported-archives.ts";
import { partPath, sharedFileName, sharedPath } from "./plan.ts";
import { currentProgress, isDone } from "./progress.ts";

export interface ImageFollowerDeps {
  readonly host: Pick<Host, "paths" | "preflight">;
  readonly notices: Pick<Notices, "set">;
  readonly state: ImportState;
  /** Tells how far this node is, and learns which archives it should have. */
  readonly report: (report: ImagesReport, signal: AbortSignal) => Promise<ImagesReportResponse>;
  /** Reads an archive of another control plane. */
  readonly fetch: PeerClient["archive"];
  /** True while an operation changes the node. */
  readonly isBusy: () => boolean;
  /** Between two looks for new archives. */
  readonly idleMs: number;
  /** The same while there are no archives at all. Default: `idleMs`. */
  readonly emptyMs?: number;
}

type Archive = ImagesReportResponse["archives"][number];

/** While an archive is fetched or imported. */
const pendingMs = 1_000;
const retryMs = 30_000;
const condition = "ImagesImported";

/** Fetches the cluster's image archives that this node does not have, for the controller that imports archives. */
export function downloadSharedArchives(deps: ImageFollowerDeps): Controller {
  const { paths, preflight } = deps.host;
  const directory = paths.sharedImages;
  /** Archives that could not be fetched, by ID. */
  const problems = new Map<string, { readonly reason: string; readonly at: number }>();
  const isRecent = ({ at }: { readonly at: number }): boolean => Date.now() - at <= retryMs;
  let wanted: readonly Archive[] = [];

  const nameOf = ({ id }: Archive): string => relative(paths.images, sharedPath(directory, id));
  const isForNode = ({ architectures }: Archive): boolean => runsOn(architectures, ownArchitecture);

  async function progressOf(archive: Archive, imported: ImportedArchives): Promise<ArchiveProgress> {
    const { id, "imported-at": importedAt = 0 } = archive;
    const path = sharedPath(directory, id);
    if (!(await exists(path))) {
      const problem = problems.get(id);
      if (problem === undefined) return { state: "copying" };
      return { state: isRecent(problem) ? "failed" : "copying", reason: problem.reason };
    }
    if (!isForNode(archive)) return { state: "skipped" };
    const name = nameOf(archive);
    if (isCurrent(imported, name, importedAt)) return { state: "imported" };
    const failure = deps.state.failed.get(name);
    if (failure === undefined) return { state: "importing" };
    return { state: isDue(name, failure) ? "importing" : "failed", reason: failure.reason.slice(0, 1_000) };
  }

  async function report(signal: AbortSignal): Promise<Readonly<Record<string, ArchiveProgress>>> {
    const imported = await readImportedArchives(paths);
    const states = await Promise.all(
      wanted.map(
        async (archive) =>
          [archive.id, { ...(await progressOf(archive, imported)), "imported-at": archive["imported-at"] }] as const,
      ),
    );
    const archives = Object.fromEntries(states);
    const answer = await deps.report({ archives }, signal).catch((error: unknown) => {
      // A control plane of an earlier release refuses the time of an import.
      if (!isKind(error, "invalid")) throw error;
      const untimed = states.map(([id, { "imported-at": _time, ...progress }]) => [id, progress]);
      return deps.report({ archives: Object.fromEntries(untimed) }, signal);
    });
    wanted = answer.archives;
    deps.state.shared = new Map(
      wanted.filter(isForNode).map((archive) => [nameOf(archive), archive["imported-at"] ?? 0]),
    );
    for (const id of problems.keys()) if (!wanted.some((archive) => archive.id === id)) problems.delete(id);
    const reasons = states.flatMap(([, { reason }]) => reason ?? []);
    const message = `This node does not have all images of the cluster: ${reasons[0]}. It tries again.`;
    deps.notices.set(condition, reasons.length === 0 ? undefined : { reason: "Failed", message, harmless: true });
    return archives;
  }

  /** @param missing bytes of all archives that this node has not imported yet */
  async function fetch({ id, bytes }: Archive, missing: number, signal: AbortSignal): Promise<void> {
    await ensureDirectory(directory, 0o700);
    const part = partPath(directory, id);
    const before = (await sizeIfThere(part)) ?? 0;
    const conflicts = await preflight.system({ freeDisk: spaceFor(Math.max(missing - before, 0), paths) }, signal);
    if (conflicts.length > 0) throw conflictsError("fetch images", conflicts);
    if (before < bytes) {
      const content = await deps.fetch(id, before, signal);
      await pipeline(content, createWriteStream(part, { flags: "a", mode: 0o600, flush: true }), { signal });
    }
    const found = await readImageArchive(part, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      return { id: errorText(error) };
    });
    if (found.id !== id) {
      await rm(part, { force: true });
      throw new AppError("unavailable", "cannot fetch images: the copy differs from the original");
    }
    await rename(part, sharedPath(directory, id));
    await syncDirectory(directory);
  }

  return {
    name: "download-shared-archives",
    reconcile: async (signal) => {
      const files = (await namesIn(directory)).filter((file) => sharedFileName.test(file));
      // An import copies its archives before it adds them to the list.
      const mayRemove = !deps.isBusy();
      let states: Awaited<ReturnType<typeof report>>;
      try {
        states = await report(signal);
      } catch (error) {
        // A control plane of an earlier version has no archives.
        if (isKind(error, "not-found")) return deps.idleMs;
        throw error;
      }
      const isWanted = (file: string): boolean => wanted.some(({ id }) => file.includes(id));
      for (const file of files) {
        if (mayRemove && !deps.isBusy() && !isWanted(file)) await rm(join(directory, file), { force: true });
      }
      const pending = wanted.filter(
        ({ id, "imported-at": importedAt }) => !isDone(currentProgress({ importedAt }, states[id])),
      );
      const missing = pending.reduce((sum, { bytes }) => sum + bytes, 0);
      for (const archive of wanted) {
        const problem = problems.get(archive.id);
        if (problem !== undefined && isRecent(problem)) continue;
        if (await exists(sharedPath(directory, archive.id))) continue;
        try {
          await fetch(archive, missing, signal);
          problems.delete(archive.id);
        } catch (error) {
          signal.throwIfAborted();
          problems.set(archive.id, { reason: errorText(error).slice(0, 1_000), at: Date.now() });
        }
        return 0;
      }
      if (wanted.length + files.length === 0) return deps.emptyMs ?? deps.idleMs;
      return pending.length === 0 ? deps.idleMs : pendingMs;
    },
  };
}
