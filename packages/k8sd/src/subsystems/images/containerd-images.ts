import { createHash } from "node:crypto";
import { join } from "node:path";
import type { Host } from "../../core/host/host.ts";

/** Names the archive of an image, so that its images can be listed. */
const archiveLabel = "k8sd.io/archive";
/** kubelet's garbage collection keeps pinned images, because a host without a registry cannot get them again. */
const pinLabel = "io.cri-containerd.pinned";
/** kubelet sees only managed images. */
const labels = ["io.cri-containerd.image=managed", `${pinLabel}=pinned`];

/** A slow disk writes 5 MB in a second. */
const importMs = (size: number): number => 120_000 + size / 5_000;

/** The value of a label may not contain every character of a file name. */
const labelValue = (archive: string): string => createHash("sha256").update(archive).digest("hex").slice(0, 32);
const filterFor = (archive: string): string => `labels."${archiveLabel}"==${labelValue(archive)}`;

export type ContainerdImages = Awaited<ReturnType<typeof openContainerdImages>>;

/** The images that containerd keeps for kubelet. An archive is named by its path below the directory of images. */
export async function openContainerdImages({ paths, run }: Pick<Host, "paths" | "run">, signal: AbortSignal) {
  const argv = [join(paths.bin, "ctr"), "--address", paths.containerd.socket, "--namespace", "k8s.io", "image"];
  const list = async (...args: readonly string[]): Promise<readonly string[]> => {
    const { stdout } = await run([...argv, "list", ...args], { signal });
    return stdout.split("\n").filter((line) => line !== "");
  };
  const present = new Set(await list("--quiet"));

  /** kubelet looks for an image with a digest under exactly this name, which archives do not contain. */
  async function nameByDigest(image: string, digest: string): Promise<void> {
    const exact = `${image.replace(/:[^/:]*$/, "")}@${digest}`;
    if (!present.has(exact)) await run([...argv, "tag", "--local", "--force", image, exact], { signal });
  }

  return {
    has: (image: string): boolean => present.has(image),
    nameByDigest,

    async import(archive: string, size: number): Promise<void> {
      const options = { signal, timeoutMs: importMs(size) };
      const flags = [...labels, `${archiveLabel}=${labelValue(archive)}`].flatMap((each) => ["--label", each]);
      await run([...argv, "import", ...flags, join(paths.images, archive)], options);
      // After a power cut, files of an image would be empty.
      await run(["sync", "-f", paths.containerd.rootDir], options);
    },

    async nameByOwnDigests(archive: string): Promise<void> {
      for (const line of (await list(filterFor(archive))).slice(1)) {
        const [image = "", , digest = ""] = line.split(/\s+/);
        if (!image.includes("@") && digest.startsWith("sha256:")) await nameByDigest(image, digest);
      }
    },

    async imagesOf(archive: string): Promise<readonly string[]> {
      const images = await list("--quiet", filterFor(archive));
      for (const image of images) present.add(image);
      return images;
    },

    async unpin(image: string): Promise<void> {
      await run([...argv, "label", image, `${pinLabel}=`], { signal });
    },
  };
}
