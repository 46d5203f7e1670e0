import { stat } from "node:fs/promises";
import { join, relative } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { namesIn } from "@k8sd/lib/read-file.ts";
import { readImageDigests } from "../../core/components/image-digests.ts";
import type { Host } from "../../core/host/host.ts";
import { type ContainerdImages, openContainerdImages } from "./containerd-images.ts";
import { type ImportedArchives, readImportedArchives, saveImportedArchives } from "./imported-archives.ts";

export interface SideloadLog {
  info(fields: Readonly<Record<string, unknown>>, message: string): void;
}

/** containerd reads these compressions. */
export const archiveName = /\.(tar|tar\.gz|tgz|tar\.zst)$/;

type Machine = Pick<Host, "paths" | "run">;

interface FileVersion {
  readonly size: number;
  readonly modified: number;
}

interface Failure extends FileVersion {
  readonly at: number;
  readonly reason: string;
}

/** The last failure of each archive, by its path below the directory of images. */
export type FailedImports = Map<string, Failure>;

/** Each attempt reads the whole archive and writes to a disk that may be full. */
const [retryMs, sharedRetryMs] = [600_000, 60_000];

/** True for an archive of `k8s images import`. */
const isShared = (name: string): boolean => name.includes("/");

/** True when an archive that could not be imported is tried again. Somebody waits for a shared one. */
export const isDue = (name: string, { at }: Failure): boolean =>
  Date.now() - at >= (isShared(name) ? sharedRetryMs : retryMs);

/** Paths of the archives below the directory of images. */
export async function archivesIn({ images, sharedImages }: Machine["paths"]): Promise<readonly string[]> {
  const shared = (await namesIn(sharedImages)).map((name) => relative(images, join(sharedImages, name)));
  return [...(await namesIn(images)), ...shared].filter((path) => archiveName.test(path));
}

/** The state of one pass over the archives. */
interface Pass {
  readonly paths: Machine["paths"];
  readonly containerd: ContainerdImages;
  readonly imported: ImportedArchives;
}

/**
 * Imports the image archives in `$SNAP_COMMON/images`, for hosts without a registry: those that are new or have
 * changed, and those with an image that is missing. Throws after the last archive when some could not be imported.
 * @param failed keeps failures between calls, so that an unchanged archive is not tried again at once
 */
export async function importImages(
  machine: Machine,
  log: SideloadLog,
  signal: AbortSignal,
  failed: FailedImports = new Map(),
): Promise<void> {
  const { paths } = machine;
  const archives = await archivesIn(paths);
  for (const name of failed.keys()) if (!archives.includes(name)) failed.delete(name);
  const imported = await readImportedArchives(paths);
  // A person may delete another archive only to save space.
  const removed = [...imported.keys()].filter((name) => isShared(name) && !archives.includes(name));
  if (archives.length + removed.length === 0) return;
  const socket = await versionOf(paths.containerd.socket);
  const pass = { paths, imported, containerd: await openContainerdImages(machine, signal) };
  for (const name of removed) await forgetArchive(pass, name);
  const problems: string[] = [];
  for (const name of archives) {
    const version = await versionOf(join(paths.images, name));
    if (!needsImport(pass, name, version, failed.get(name))) continue;
    try {
      await importArchive(pass, name, version);
      failed.delete(name);
      log.info({ archive: name }, "Imported images");
    } catch (error) {
      signal.throwIfAborted();
      // A restart of containerd replaces its socket. The archive is not at fault then, so the next pass tries it again.
      const hasRestarted = (await versionOf(paths.containerd.socket)).modified !== socket.modified;
      if (!hasRestarted) failed.set(name, { ...version, at: Date.now(), reason: errorText(error) });
      problems.push(`${name}: ${errorText(error)}`);
    }
  }
  await nameImagesOfFeatures(pass);
  if (problems.length === 0) return;
  throw new AppError("unavailable", `cannot import all archives in ${paths.images}: ${problems.join("; ")}`, {
    remedy: "Check that these archives are complete and that the disk has free space.",
  });
}

async function versionOf(path: string): Promise<FileVersion> {
  // The import explains why it cannot read an archive.
  const { size, mtimeMs } = await stat(path).catch(() => ({ size: 0, mtimeMs: 0 }));
  return { size, modified: mtimeMs };
}

function needsImport(pass: Pass, name: string, version: FileVersion, failure: Failure | undefined): boolean {
  const isSame = ({ size, modified }: FileVersion): boolean => size === version.size && modified === version.modified;
  const known = pass.imported.get(name);
  if (known !== undefined && isSame(known) && known.images.every(pass.containerd.has)) return false;
  return failure === undefined || !isSame(failure) || isDue(name, failure);
}

async function importArchive({ paths, containerd, imported }: Pass, name: string, version: FileVersion): Promise<void> {
  await containerd.import(name, version.size);
  if (isShared(name)) await containerd.nameByOwnDigests(name);
  imported.set(name, { ...version, images: await containerd.imagesOf(name) });
  await saveImportedArchives(paths, imported);
}

/** Lets kubelet collect the archive's images, unless another archive has them too. */
async function forgetArchive({ paths, containerd, imported }: Pass, name: string): Promise<void> {
  const images = imported.get(name)?.images ?? [];
  imported.delete(name);
  for (const image of images) {
    if (containerd.has(image) && !isOfArchive(imported, image)) await containerd.unpin(image);
  }
  await saveImportedArchives(paths, imported);
}

/** An archive with one architecture has another digest than the registry's index, by which features name the image. */
async function nameImagesOfFeatures({ paths, containerd, imported }: Pass): Promise<void> {
  for (const [image, digest] of Object.entries(await readImageDigests(paths.manifests))) {
    if (containerd.has(image) && isOfArchive(imported, image)) await containerd.nameByDigest(image, digest);
  }
}

const isOfArchive = (imported: ImportedArchives, image: string): boolean =>
  [...imported.values()].some(({ images }) => images.includes(image));
