import { stat } from "node:fs/promises";
import { join, relative } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { namesIn } from "@k8sd/lib/read-file.ts";
import { readImageDigests } from "../../core/components/image-digests.ts";
import type { Host } from "../../core/host/host.ts";
import { otherArchitecture, ownArchitecture, runsOn } from "./architectures.ts";
import { type ContainerdImages, openContainerdImages } from "./containerd-images.ts";
import { readImageArchive } from "./image-archive.ts";
import { type ImportedArchives, isCurrent, readImportedArchives, saveImportedArchives } from "./imported-archives.ts";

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

/** What the controller that downloads archives and the one that imports them tell each other. */
export interface ImportState {
  readonly failed: FailedImports;
  /** The times of the shared archives for this node, the earliest first. Undefined until a control plane has responded. */
  shared?: ReadonlyMap<string, number>;
}

/** Each attempt reads the whole archive and writes to a disk that may be full. */
const [retryMs, sharedRetryMs] = [600_000, 60_000];

/** True for an archive of `k8s images import`. */
export const isShared = (name: string): boolean => name.includes("/");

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
  /** The times of the shared archives, the earliest first. */
  readonly shared: ReadonlyMap<string, number>;
}

/** Without word from the cluster, the node keeps to the imports that it has followed. */
function followedImports(imported: ImportedArchives): ReadonlyMap<string, number> {
  const times = [...imported].map(([name, { importedAt = 0 }]) => [name, importedAt] as const);
  return new Map(times.filter(([name]) => isShared(name)).sort(([, a], [, b]) => a - b));
}

/**
 * Imports the image archives in `$SNAP_COMMON/images`, for hosts without a registry: those that are new or have
 * changed, and those with an image that is missing. Throws after the last archive when some could not be imported.
 * Shared archives come last and in the order of their imports, so that the latest one has each image name.
 * @param state keeps failures between calls, so that an unchanged archive is not tried again at once
 */
export async function importImages(
  machine: Machine,
  log: SideloadLog,
  signal: AbortSignal,
  state: ImportState = { failed: new Map() },
): Promise<void> {
  const { paths } = machine;
  const { failed } = state;
  const archives = await archivesIn(paths);
  const imported = await readImportedArchives(paths);
  // A person may delete another archive only to save space.
  const removed = [...imported.keys()].filter((name) => isShared(name) && !archives.includes(name));
  if (archives.length + removed.length === 0) return failed.clear();
  const socket = await versionOf(paths.containerd.socket);
  const shared = state.shared ?? followedImports(imported);
  const ordered = [
    ...archives.filter((name) => !isShared(name)),
    ...[...shared.keys()].filter((name) => archives.includes(name)),
  ];
  for (const name of failed.keys()) if (!ordered.includes(name)) failed.delete(name);
  const pass = { paths, imported, shared, containerd: await openContainerdImages(machine, signal) };
  for (const name of removed) await forgetArchive(pass, name);
  const problems: string[] = [];
  for (const name of ordered) {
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
      const reason = await reasonFor(error, join(paths.images, name), signal);
      if (!hasRestarted) failed.set(name, { ...version, at: Date.now(), reason });
      problems.push(`${name}: ${reason}`);
    }
  }
  await nameImagesOfFeatures(pass);
  if (problems.length === 0) return;
  throw new AppError("unavailable", `cannot import all archives in ${paths.images}: ${problems.join("; ")}`, {
    remedy: "Check that these archives are complete and that the disk has free space.",
  });
}

/** containerd says only that an image for another architecture "might be filtered out". */
async function reasonFor(error: unknown, path: string, signal: AbortSignal): Promise<string> {
  const text = errorText(error);
  if (!/filtered out|no match for platform/.test(text)) return text;
  const { architectures = [] } = (await readImageArchive(path, signal).catch(() => undefined)) ?? {};
  return runsOn(architectures, ownArchitecture) ? text : otherArchitecture(architectures, [ownArchitecture]);
}

async function versionOf(path: string): Promise<FileVersion> {
  // The import explains why it cannot read an archive.
  const { size, mtimeMs } = await stat(path).catch(() => ({ size: 0, mtimeMs: 0 }));
  return { size, modified: mtimeMs };
}

const isSame = (a: FileVersion | undefined, b: FileVersion): boolean => a?.size === b.size && a.modified === b.modified;

function needsImport(pass: Pass, name: string, version: FileVersion, failure: Failure | undefined): boolean {
  const known = pass.imported.get(name);
  const isComplete = isSame(known, version) && known?.images.every(pass.containerd.has);
  if (isComplete && isCurrent(pass.imported, name, pass.shared.get(name) ?? 0)) return false;
  return failure === undefined || !isSame(failure, version) || isDue(name, failure);
}

async function importArchive(pass: Pass, name: string, version: FileVersion): Promise<void> {
  const { paths, containerd, imported, shared } = pass;
  await containerd.import(name, version.size);
  if (isShared(name)) await containerd.nameByOwnDigests(name);
  const images = await containerd.imagesOf(name);
  const names = [...shared.keys()];
  // A file that somebody has just put into the directory is the latest import on this node.
  const isLatest = !isShared(name) && !isSame(imported.get(name), version);
  if (!isLatest) markOverwritten(pass, names.slice(names.indexOf(name) + 1), images);
  imported.set(name, { ...version, images, importedAt: shared.get(name) });
  await saveImportedArchives(paths, imported);
}

/** Has those of the archives imported again that contain one of the image names. */
function markOverwritten({ imported }: Pass, archives: readonly string[], images: readonly string[]): void {
  for (const name of archives) {
    const known = imported.get(name);
    if (known?.images.some((image) => images.includes(image))) imported.set(name, { ...known, overwritten: true });
  }
}

/** Lets kubelet collect the archive's images, unless another archive has them too. */
async function forgetArchive(pass: Pass, name: string): Promise<void> {
  const { paths, containerd, imported, shared } = pass;
  const { images = [], importedAt = 0 } = imported.get(name) ?? {};
  imported.delete(name);
  // Its names return to earlier archives, from which a node that joins later gets them too.
  const earlier = [...shared].flatMap(([other, at]) => (at < importedAt ? [other] : []));
  markOverwritten(pass, earlier, images);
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
