import { chmod, rename, rm, rmdir, stat, statfs, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type {
  CreateVolumeRequest,
  CreateVolumeResponse,
  InspectVolumesRequest,
  InspectVolumesResponse,
  MaintainVolumeRequest,
  VolumeFileSystem,
  VolumeUsage,
} from "@k8sd/api-types";
import { AppError, errorReport, errorText } from "@k8sd/lib/app-error.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { exists, namesIn } from "@k8sd/lib/read-file.ts";
import { ensureDirectory, syncDirectory } from "@k8sd/lib/write-file.ts";
import { mountPoints, removeEntries } from "../../../core/host/remove-tree.ts";
import { chooseFileSystem, fileSystemOf, fileSystems, growsExt4, isInstalled, type Run } from "./file-systems.ts";
import { allocate, freeBytes } from "./image-file.ts";
import { directoryLayout, findLayout, type Image, imageLayout, type Layout, layoutOf, volumeNameOf } from "./layout.ts";
import { isMounted, type MountHost, mountImage, unmountImage } from "./mounts.ts";

const workMs = 600_000;
/** A listing does not wait longer for the size of a directory. */
const measureMs = 10_000;

/** The volumes on this node's disk. Each change can be repeated, and continues when its caller has gone. */
export function createVolumeStore(host: MountHost, closing: AbortSignal) {
  const exclusive = createExclusive();
  /** The size that each image was brought to since k8sd started. */
  const maintained = new Map<string, number>();
  const run: Run = async (...argv) =>
    (await host.run(argv, { signal: closing, timeoutMs: workMs, env: { LC_ALL: "C" } })).stdout;
  /** Changes share the disk's free space and the table of mounts. */
  const changing = <T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> => exclusive.run("disk", signal, work);

  async function createDirectory(home: string, why?: string): Promise<CreateVolumeResponse> {
    const { path } = directoryLayout(home);
    await openToPods(path);
    return { path, ...(why !== undefined && { note: `its size is not enforced, because ${why}` }) };
  }

  /** Only a finished image has its final name, so nothing ever formats one with data. */
  async function format({ file }: Image, type: VolumeFileSystem, { bytes, reserve }: CreateVolumeRequest) {
    const part = `${file}.part`;
    const size = fileSystems[type].imageBytes(bytes);
    try {
      await writeFile(part, "", { mode: 0o600 });
      await allocate(part, size, reserve, run);
      await run(...fileSystems[type].format(part, bytes));
      const isReserved = await allocate(part, size, reserve, run);
      await rename(part, file);
      await syncDirectory(dirname(file));
      return isReserved;
    } finally {
      await rm(part, { force: true });
    }
  }

  async function create(request: CreateVolumeRequest): Promise<CreateVolumeResponse> {
    const { home } = request;
    const { path, image } = imageLayout(home);
    await ensureDirectory(home, 0o700);
    await syncDirectory(dirname(home));
    if (request.type === "directory") return createDirectory(home);
    if (await exists(directoryLayout(home).path)) return createDirectory(home, "its node could not mount an image");
    const isNew = !(await exists(image.file));
    let isReserved = true;
    if (isNew) {
      const type = request.type ?? (await chooseFileSystem(run));
      if (type === undefined) return createDirectory(home, "its node lacks the package e2fsprogs");
      if (!(await isInstalled(type, run))) {
        throw new AppError("conflict", `cannot create a volume with ${type}: mkfs.${type} is missing`, {
          remedy: `Install ${fileSystems[type].package} on the node.`,
        });
      }
      isReserved = await format(image, type, request);
    }
    try {
      await mountImage(image, host, closing);
    } catch (error) {
      if (!isNew || closing.aborted) throw error;
      await unmountImage(image, host, closing);
      await removeEntries(home, await namesIn(home));
      return createDirectory(home, `its node ${errorText(error).replace(image.file, "an image")}`);
    }
    await openToPods(path);
    return { path, ...(!isReserved && { note: "its space is not reserved, because the disk lacks fallocate" }) };
  }

  async function maintain(image: Image, { bytes, reserve }: MaintainVolumeRequest): Promise<void> {
    if (!(await isMounted(image))) maintained.delete(image.file);
    await mountImage(image, host, closing);
    if ((maintained.get(image.file) ?? -1) >= bytes) return;
    const device = (await run("findmnt", "--noheadings", "--first-only", "--output", "SOURCE", image.mount)).trim();
    await run("losetup", "--direct-io=on", device).catch(() => {
      // The disk's file system lacks direct I/O, so the kernel caches the data twice.
    });
    const type = await fileSystemOf(image);
    const wanted = await fileSystems[type].grownBytes(image, bytes, run);
    const { size } = await stat(image.file);
    if (size < wanted && type === "ext4" && !(await growsExt4())) {
      throw new AppError("conflict", "cannot grow ext4: k8sd lacks the capability CAP_SYS_RESOURCE on the node", {
        remedy: "Grant it, or move the volume to another node.",
      });
    }
    await allocate(image.file, wanted, reserve, run);
    // Also when the file had its size already, because k8sd may have been killed before these steps.
    await run("losetup", "--set-capacity", device);
    await run(...fileSystems[type].grow(image, device));
    maintained.set(image.file, bytes);
  }

  async function usageOf(layout: Layout, measure: boolean): Promise<VolumeUsage> {
    await requireData(layout);
    const { path, image } = layout;
    const use = { "in-use": await isInUse(layout) };
    if (image === undefined) return { type: "directory", ...use, ...(measure && (await sizeOf(path))) };
    if (!(await isMounted(image))) throw new AppError("conflict", `${image.file} is not mounted`);
    const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(path);
    const used = blocks - bfree;
    return {
      type: await fileSystemOf(image),
      ...use,
      "used-bytes": used * bsize,
      "used-percent": Math.ceil((100 * used) / (used + bavail)),
      "inodes-percent": Math.floor(100 - (100 * ffree) / files),
    };
  }

  async function sizeOf(path: string): Promise<Pick<VolumeUsage, "used-bytes">> {
    // Files that vanish meanwhile cause exit code 1.
    const options = { signal: closing, timeoutMs: measureMs, okExitCodes: [1] };
    const found = await host.run(["du", "-sxk", path], options).catch(() => undefined);
    const kibibytes = Number.parseInt(found?.stdout ?? "", 10);
    return Number.isNaN(kibibytes) ? {} : { "used-bytes": kibibytes * 1024 };
  }

  return {
    create(request: CreateVolumeRequest, signal: AbortSignal): Promise<CreateVolumeResponse> {
      const { home } = layoutOf(request.home);
      return changing(signal, () =>
        create({ ...request, home }).catch(async (error: unknown) => {
          await rmdir(home).catch(() => {
            // An earlier call has created the volume.
          });
          throw error;
        }),
      );
    },

    /** Mounts a volume and grows it. It never creates one, so missing data stays an error. */
    async maintain(request: MaintainVolumeRequest, signal: AbortSignal): Promise<VolumeUsage> {
      const layout = layoutOf(request.path);
      return changing(signal, async () => {
        await requireData(layout);
        if (layout.image !== undefined) await maintain(layout.image, request);
        return usageOf(layout, false);
      });
    },

    async inspect({ directory, paths, measure }: InspectVolumesRequest): Promise<InspectVolumesResponse> {
      const inspectOne = async (path: string) => {
        try {
          return [path, { usage: await usageOf(layoutOf(path), measure) }] as const;
        } catch (error) {
          return [path, { problem: errorReport(error) }] as const;
        }
      };
      const known = new Set(paths.map((path) => findLayout(path)?.home));
      const homes = (await namesIn(directory)).map((name) => join(directory, name));
      return {
        "free-bytes": Math.floor(await freeBytes(directory)),
        volumes: Object.fromEntries(await Promise.all(paths.map(inspectOne))),
        others: homes.filter((home) => findLayout(home) !== undefined && !known.has(home)),
      };
    },

    /** @param path of a volume or its home */
    async delete(path: string, signal: AbortSignal): Promise<void> {
      const layout = layoutOf(path);
      const { home, image } = imageLayout(layout.home);
      await changing(signal, async () => {
        await unmountImage(image, host, closing).catch((cause: unknown) => {
          throw new AppError("unavailable", `cannot delete ${home}: ${errorText(cause)}`, { cause });
        });
        maintained.delete(image.file);
      });
      // Outside the queue, because a directory with many files takes long.
      await exclusive.run(home, signal, () => removeEntries(dirname(home), [basename(home)]));
    },
  };
}

/** Pods run as any user. The mode of the home keeps the machine's users out. */
async function openToPods(path: string): Promise<void> {
  if ((await namesIn(path)).length > 0) return;
  await ensureDirectory(path, 0o777);
  await chmod(path, 0o777);
  await syncDirectory(path);
  await syncDirectory(dirname(path));
}

async function requireData({ path, image }: Layout): Promise<void> {
  const data = image?.file ?? path;
  if (await exists(data)) return;
  throw new AppError("not-found", `${data} is missing`, {
    remedy: "Mount its disk, or look for an unclaimed copy in 'k8s volumes'.",
  });
}

async function isInUse(layout: Layout): Promise<boolean> {
  const ofKubelet = `/volumes/kubernetes.io~local-volume/${volumeNameOf(layout)}`;
  return (await mountPoints()).some((mount) => mount.endsWith(ofKubelet));
}
