import { randomUUID } from "node:crypto";
import { stat } from "node:fs/promises";
import { isAbsolute, join } from "node:path";
import type { ImagesReport, ImagesReportResponse, ImportImagesResponse, ListImagesResponse } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { exists, namesIn } from "@k8sd/lib/read-file.ts";
import type { Paths } from "../../core/host/paths.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import type { ContactOf } from "../../core/mesh/contact.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { nodeIdOf } from "../../core/node/key.ts";
import { deferredRun } from "../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../core/operations/runner.ts";
import { archiveName } from "./import-images.ts";
import { planImport, sharedPath } from "./plan.ts";
import { currentProgress, isDone } from "./progress.ts";
import { createImageArchives, isSuperseded, replacedImages } from "./records.ts";

export interface ImagesDeps extends Pick<NodeContext, "connections" | "member"> {
  readonly paths: Pick<Paths, "sharedImages">;
  readonly runner: Pick<Runner, "find" | "start">;
  readonly contact: ContactOf;
}

export type ImagesApi = ReturnType<typeof createImagesApi>;

export interface ImportOrder {
  readonly path: string;
  /** Replaces the file's name. */
  readonly name?: string | undefined;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

/** Allows hundreds of gigabytes from a slow disk. */
const maxImportMs = 24 * 3_600_000;
const beginMs = 10_000;

/** Container images from files, for all nodes of the cluster. */
export function createImagesApi(deps: ImagesDeps) {
  const datastore = () => deps.connections().datastore();

  async function begin({ path, name, timeoutMs }: ImportOrder, requestId: string): Promise<OperationRun> {
    if (!deps.member().node.kubernetes) {
      throw new AppError("conflict", "cannot import images: this cluster runs without Kubernetes");
    }
    const paths = await archivesAt(path);
    const signal = AbortSignal.timeout(beginMs);
    const members = await createLedger(await datastore()).members(signal);
    const isMember = (id: string): boolean => members.some((member) => member.id === id);
    await createImageArchives(await datastore()).forget(isMember, signal);
    const limit = Math.min(timeoutMs === 0 ? maxImportMs : timeoutMs, maxImportMs);
    return deps.runner.start(planImport({ id: randomUUID(), paths, name }, requestId), { timeoutMs: limit });
  }

  return {
    /** Resolves when all nodes know of the archives. `list` tells how far they are. */
    import(order: ImportOrder, { requestId }: { readonly requestId: string }): OperationRun<ImportImagesResponse> {
      const known = deps.runner.find(requestId);
      return deferredRun<ImportImagesResponse>(
        requestId,
        known === undefined ? begin(order, requestId) : Promise.resolve(known),
      );
    },

    async list(signal: AbortSignal): Promise<ListImagesResponse> {
      const records = createImageArchives(await datastore());
      const [archives, reports, members] = await Promise.all([
        records.list(signal),
        records.reports(signal),
        datastore().then((store) => createLedger(store).members(signal)),
      ]);
      const self = deps.member().id;
      const nodes = members.filter(({ state }) => state === "active");
      return {
        archives: archives.map((archive) => ({
          id: archive.id,
          name: archive.name,
          bytes: archive.bytes,
          images: [...archive.images],
          replaced: [...replacedImages(archive, archives)],
          imported: archive.importedAt === undefined ? undefined : new Date(archive.importedAt).toISOString(),
          nodes: nodes.map(({ id, name }) => {
            const told = currentProgress(archive, reports.get(id)?.[archive.id]);
            const isAway = id !== self && typeof deps.contact(id) !== "string" && !isDone(told);
            return isAway
              ? { name, state: "away" as const }
              : { name, state: told?.state ?? "waiting", reason: told?.reason };
          }),
        })),
      };
    },

    /** New nodes do not get the archive any more, and the others delete it. Its images stay. */
    async remove(id: string, signal: AbortSignal): Promise<void> {
      const records = createImageArchives(await datastore());
      const isKnown = (await records.list(signal)).some((archive) => archive.id === id);
      if (!isKnown) throw unknownArchive(id);
      await records.remove(id, signal);
    },

    /** Records how far the member that proved this key is, and answers which archives it should have. */
    async report(
      { archives }: ImagesReport,
      { key }: { readonly key?: string },
      signal: AbortSignal,
    ): Promise<ImagesReportResponse> {
      const id = key === undefined ? "" : nodeIdOf(key);
      const member = key === undefined ? undefined : await createLedger(await datastore()).member(id, signal);
      if (member?.publicKeyFingerprint !== key || member?.state !== "active") {
        throw new AppError("forbidden", "cannot record images: the caller is not a member of this cluster");
      }
      const records = createImageArchives(await datastore());
      let all = await records.list(signal);
      const known = Object.entries(archives).filter(([reported]) => all.some((archive) => archive.id === reported));
      await records.report({ id, archives: Object.fromEntries(known) }, signal);
      if (all.some((archive) => isSuperseded(archive, all))) {
        await records.removeSuperseded(signal);
        all = await records.list(signal);
      }
      return {
        archives: all.map((archive) => ({
          id: archive.id,
          bytes: archive.bytes,
          architectures: [...(archive.architectures ?? [])],
          "imported-at": archive.importedAt ?? 0,
        })),
      };
    },

    /** @returns the path of an archive on this node */
    async file(id: string): Promise<string> {
      const path = sharedPath(deps.paths.sharedImages, id);
      if (/^[0-9a-f]{64}$/.test(id) && (await exists(path))) return path;
      throw unknownArchive(id);
    },
  };
}

function unknownArchive(id: string): AppError {
  return new AppError("not-found", `cannot find the image archive ${JSON.stringify(id)}`, {
    remedy: "See 'k8s images list'.",
  });
}

async function archivesAt(path: string): Promise<readonly string[]> {
  const refuse = (why: string): AppError =>
    new AppError("invalid", `cannot import images from ${JSON.stringify(path)}: ${why}`);
  if (!isAbsolute(path)) throw refuse("it is not an absolute path");
  const file = await stat(path).catch((error: unknown) => {
    throw refuse(errorText(error));
  });
  if (file.isFile()) return [path];
  if (!file.isDirectory()) throw refuse("it is neither a file nor a directory");
  const names = (await namesIn(path)).filter((name) => archiveName.test(name) && !name.startsWith("."));
  if (names.length === 0) throw refuse("the directory has no .tar, .tar.gz, .tgz or .tar.zst file");
  return names.map((name) => join(path, name));
}
