import { createHash } from "node:crypto";
import { stat } from "node:fs/promises";
import { join, relative } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { z } from "zod";
import type { Host } from "../host/host.ts";
import { readImageDigests } from "./image-digests.ts";

export interface SideloadLog {
  info(fields: Readonly<Record<string, unknown>>, message: string): void;
}

/** containerd reads these compressions. */
export const archiveName = /\.(tar|tar\.gz|tgz|tar\.zst)$/;
/** Names the archive of an image, so that its images can be listed. */
const archiveLabel = "k8sd.io/archive";
/** kubelet's garbage collection keeps pinned images, because a host without a registry cannot get them again. */
const pinLabel = "io.cri-containerd.pinned";
/** kubelet sees only managed images. */
const labels = ["io.cri-containerd.image=managed", `${pinLabel}=pinned`];

/** The imported archives with their images. */
const importedArchives = z.record(
  z.string(),
  z.object({ size: z.number(), modified: z.number(), images: z.array(z.string()) }),
);

type Machine = Pick<Host, "paths" | "run">;

interface Failure {
  readonly size: number;
  readonly modified: number;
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

/** Paths of the imported archives below the directory of images. */
export async function importedArchivesOf({
  importedImages,
}: Pick<Machine["paths"], "importedImages">): Promise<ReadonlySet<string>> {
  return new Set(Object.keys(readImported(await readTextOrEmpty(importedImages))));
}

/** A slow disk writes 5 MB in a second. */
const importMs = (size: number): number => 120_000 + size / 5_000;

/**
 * Imports the image archives in `$SNAP_COMMON/images`, for hosts without a registry: those that are new or have
 * changed, and those with an image that is missing. Throws after the last archive when some could not be imported.
 * @param failed keeps failures between calls, so that an unchanged archive is not tried again at once
 */
export async function importImages(
  { paths, run }: Machine,
  log: SideloadLog,
  signal: AbortSignal,
  failed: FailedImports = new Map(),
): Promise<void> {
  const archives = await archivesIn(paths);
  for (const name of failed.keys()) if (!archives.includes(name)) failed.delete(name);
  const imported = readImported(await readTextOrEmpty(paths.importedImages));
  // A person may delete another archive only to save space.
  const removed = Object.keys(imported).filter((name) => isShared(name) && !archives.includes(name));
  if (archives.length + removed.length === 0) return;
  const save = () => writeFileAtomic({ path: paths.importedImages, content: JSON.stringify(imported), mode: 0o600 });
  const argv = [join(paths.bin, "ctr"), "--address", paths.containerd.socket, "--namespace", "k8s.io", "image"];
  const list = async (...filters: readonly string[]): Promise<readonly string[]> => {
    const { stdout } = await run([...argv, "list", "--quiet", ...filters], { signal });
    return stdout.split("\n").filter((line) => line !== "");
  };
  const present = new Set(await list());
  /** kubelet looks for an image with a digest under exactly this name, which archives do not contain. */
  const nameByDigest = async (image: string, digest: string): Promise<void> => {
    const exact = `${image.replace(/:[^/:]*$/, "")}@${digest}`;
    if (!present.has(exact)) await run([...argv, "tag", "--local", "--force", image, exact], { signal });
  };
  const nameByOwnDigests = async (filter: string): Promise<void> => {
    const { stdout } = await run([...argv, "list", filter], { signal });
    for (const line of stdout.split("\n").slice(1)) {
      const [image = "", , digest = ""] = line.split(/\s+/);
      if (!image.includes("@") && digest.startsWith("sha256:")) await nameByDigest(image, digest);
    }
  };
  const importArchive = async (name: string, size: number, modified: number): Promise<void> => {
    const archive = join(paths.images, name);
    // The value may not contain every character of a file name.
    const label = `${archiveLabel}=${createHash("sha256").update(name).digest("hex").slice(0, 32)}`;
    const flags = [...labels, label].flatMap((each) => ["--label", each]);
    await run([...argv, "import", ...flags, archive], { signal, timeoutMs: importMs(size) });
    // After a power cut, files of an image would be empty.
    await run(["sync", "-f", paths.containerd.rootDir], { signal, timeoutMs: importMs(size) });
    const [key = "", value = ""] = label.split("=");
    const filter = `labels."${key}"==${value}`;
    if (isShared(name)) await nameByOwnDigests(filter);
    imported[name] = { size, modified, images: [...(await list(filter))] };
    for (const image of imported[name].images) present.add(image);
    await save();
    log.info({ archive: name }, "Imported images");
  };
  const isOfArchive = (image: string): boolean =>
    present.has(image) && Object.values(imported).some(({ images }) => images.includes(image));
  for (const name of removed) {
    const images = imported[name]?.images ?? [];
    delete imported[name];
    for (const image of images.filter((each) => present.has(each) && !isOfArchive(each))) {
      await run([...argv, "label", image, `${pinLabel}=`], { signal });
    }
    await save();
  }
  const problems: string[] = [];
  for (const name of archives) {
    // The import explains why it cannot read an archive.
    const unreadable = { size: 0, mtimeMs: 0 };
    const { size, mtimeMs: modified } = await stat(join(paths.images, name)).catch(() => unreadable);
    const isSame = (known: { readonly size: number; readonly modified: number } | undefined): boolean =>
      known?.size === size && known.modified === modified;
    const known = imported[name];
    if (isSame(known) && known?.images.every((image) => present.has(image))) continue;
    const failure = failed.get(name);
    if (failure !== undefined && isSame(failure) && !isDue(name, failure)) continue;
    try {
      await importArchive(name, size, modified);
      failed.delete(name);
    } catch (error) {
      signal.throwIfAborted();
      failed.set(name, { size, modified, at: Date.now(), reason: errorText(error) });
      problems.push(`${name}: ${errorText(error)}`);
    }
  }
  // An archive with one architecture has another digest than the registry's index, by which features name the image.
  for (const [image, digest] of Object.entries(await readImageDigests(paths.manifests))) {
    if (isOfArchive(image)) await nameByDigest(image, digest);
  }
  if (problems.length === 0) return;
  throw new AppError("unavailable", `cannot import all archives in ${paths.images}: ${problems.join("; ")}`, {
    remedy: "Check that these archives are complete and that the disk has free space.",
  });
}

/** Without a readable record all archives are imported again, which is harmless. */
function readImported(text: string): z.infer<typeof importedArchives> {
  try {
    return importedArchives.parse(JSON.parse(text));
  } catch {
    return {};
  }
}
