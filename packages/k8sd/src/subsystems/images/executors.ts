import { createHash } from "node:crypto";
import { createReadStream, createWriteStream } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { basename } from "node:path";
import { pipeline } from "node:stream/promises";
import { AppError } from "@k8sd/lib/app-error.ts";
import { sizeIfThere } from "@k8sd/lib/read-file.ts";
import { ensureDirectory, syncDirectory } from "@k8sd/lib/write-file.ts";
import { z } from "zod";
import type { Host } from "../../core/host/host.ts";
import { conflictsError } from "../../core/host/preflight.ts";
import { nodes } from "../../core/kube/resources.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { Executors, StepContext } from "../../core/operations/plan.ts";
import { ownArchitecture, refuseArchitectures, runsOn } from "./architectures.ts";
import { readImageArchive } from "./image-archive.ts";
import { copyPath, type ImportInput, type ImportStep, sharedPath } from "./plan.ts";
import { createImageArchives, type ImageArchive } from "./records.ts";

export interface ImportDeps extends Pick<NodeContext, "connections" | "now"> {
  readonly host: Pick<Host, "paths" | "preflight">;
}

/** Disk space that stays free for the node. kubelet evicts Pods when less than 1 GiB is free. */
const spareBytes = 1.25 * 1024 ** 3;

const found = z.object({
  archives: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      path: z.string(),
      bytes: z.number(),
      images: z.array(z.string()),
      architectures: z.array(z.string()).optional(),
    }),
  ),
});
type FoundArchive = z.infer<typeof found>["archives"][number];

/** What archives need: the copies, and in containerd the content and the unpacked files, which are often three times as large. */
export function spaceFor(bytes: number, { sharedImages, containerd }: Host["paths"]) {
  return [
    { path: sharedImages, bytes: bytes + spareBytes },
    { path: containerd.rootDir, bytes: 5 * bytes + spareBytes },
  ];
}

export function createImportExecutors(deps: ImportDeps): Executors<ImportStep, ImportInput, undefined> {
  const { host } = deps;
  const directory = host.paths.sharedImages;
  const records = async () => createImageArchives(await deps.connections().datastore());
  const archivesOf = (context: Pick<StepContext, "added">): readonly FoundArchive[] =>
    found.parse(context.added()).archives;

  async function architecturesOfNodes(signal: AbortSignal): Promise<readonly string[]> {
    const { items } = await (await deps.connections().kube()).list(nodes, { signal });
    return [ownArchitecture, ...items.flatMap(({ status }) => status?.nodeInfo?.architecture ?? [])];
  }

  return {
    "read-archives": {
      run: async (_step, context) => {
        const archives: FoundArchive[] = [];
        for (const path of context.input.paths) {
          const { name = basename(path) } = context.input;
          const tell = (done: number): void => {
            const note = `bytes of ${name}`;
            context.progress({ done, of: size, note });
          };
          const size = (await sizeIfThere(path)) ?? 0;
          const content = await readImageArchive(path, context.signal, everyMebibytes(64, tell));
          const architectures = [...content.architectures];
          if (!runsOn(architectures, ownArchitecture)) {
            refuseArchitectures(path, architectures, await architecturesOfNodes(context.signal));
          }
          archives.push({ ...content, images: [...content.images], architectures, name, path });
        }
        const total = archives.reduce((sum, { bytes }) => sum + bytes, 0);
        const conflicts = await host.preflight.system({ freeDisk: spaceFor(total, host.paths) }, context.signal);
        if (conflicts.length > 0) throw conflictsError("import images", conflicts);
        context.add({ archives });
        context.conclude(`${archives.reduce((sum, { images }) => sum + images.length, 0)} images`);
      },
    },

    "copy-archives": {
      run: async (_step, context) => {
        await ensureDirectory(directory, 0o700);
        const missing: FoundArchive[] = [];
        for (const archive of archivesOf(context)) {
          if ((await sizeIfThere(sharedPath(directory, archive.id))) === undefined) missing.push(archive);
        }
        const earlier = z.array(z.string()).safeParse(context.note).data ?? [];
        context.remember([...new Set([...earlier, ...missing.map(({ id }) => id)])]);
        for (const archive of missing) await copy(archive, context);
      },
      undo: async (_step, context) => {
        // Archives that were shared before stay.
        for (const id of z.array(z.string()).safeParse(context.note).data ?? []) {
          await rm(copyPath(directory, id), { force: true });
          await rm(sharedPath(directory, id), { force: true });
        }
      },
    },

    "share-archives": {
      run: async (_step, context) => {
        const archives = archivesOf(context).map(({ path: _path, ...archive }): ImageArchive => archive);
        await (await records()).add(archives, { operation: context.input.id, now: deps.now() }, context.signal);
        context.commit(() => {});
      },
      // The answer to the write may have been lost.
      undo: async (_step, context) => (await records()).undo(context.input.id, context.signal),
    },
  };

  async function copy({ id, path, bytes, name }: FoundArchive, { signal, progress }: StepContext): Promise<void> {
    const part = copyPath(directory, id);
    const hash = createHash("sha256");
    const tell = everyMebibytes(64, (done) => progress({ done, of: bytes, note: `bytes of ${name}` }));
    async function* counted(source: AsyncIterable<Buffer>) {
      let done = 0;
      for await (const data of source) {
        hash.update(data);
        done += data.length;
        tell(done);
        yield data;
      }
    }
    const to = createWriteStream(part, { mode: 0o600, flush: true });
    await pipeline(createReadStream(path, { highWaterMark: 1024 * 1024 }), counted, to, { signal });
    if (hash.digest("hex") !== id) {
      throw new AppError("conflict", `cannot import ${path}: the file changed meanwhile`, { remedy: "Try again." });
    }
    await rename(part, sharedPath(directory, id));
    await syncDirectory(directory);
  }
}

/** Spares clients most of the calls. */
function everyMebibytes(count: number, tell: (done: number) => void): (done: number) => void {
  let next = 0;
  return (done) => {
    if (done < next) return;
    next = done + count * 1024 * 1024;
    tell(done);
  };
}
