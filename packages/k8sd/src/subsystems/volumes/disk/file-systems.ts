import { readFile, statfs } from "node:fs/promises";
import type { VolumeFileSystem } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Image } from "./layout.ts";

const mebibyte = 1024 ** 2;

/** Runs a program and returns its output. */
export type Run = (...argv: string[]) => Promise<string>;

interface FileSystem {
  readonly package: string;
  /** The size of a new image for a volume of this size. */
  imageBytes(bytes: number): number;
  format(file: string, bytes: number): readonly string[];
  /** The size of a mounted image for a volume of this size. */
  grownBytes(image: Image, bytes: number, run: Run): Promise<number>;
  /** Lets the mounted file system fill its device. */
  grow(image: Image, device: string): readonly string[];
}

const atLeast = (mebibytes: number, bytes: number): number =>
  Math.max(mebibytes, Math.ceil(bytes / mebibyte)) * mebibyte;

/** XFS needs 300 MiB. In a smaller volume the log takes the rest, so that the limit is still the claim's. */
const xfsLogBytes = (bytes: number): number => Math.max(64 * mebibyte, 300 * mebibyte - atLeast(32, bytes));

export const fileSystems: Readonly<Record<VolumeFileSystem, FileSystem>> = {
  ext4: {
    package: "e2fsprogs",
    imageBytes: (bytes) => atLeast(16, bytes),
    // A small volume may become large, so it gets the same blocks. A discard would release the reserved space.
    format: (file) => ["mkfs.ext4", "-q", "-F", "-m0", "-b4096", "-i8192", "-I256", "-Enodiscard", file],
    grownBytes: async (_image, bytes) => atLeast(16, bytes),
    grow: (_image, device) => ["resize2fs", device],
  },
  xfs: {
    package: "xfsprogs",
    imageBytes: (bytes) => atLeast(32, bytes) + xfsLogBytes(bytes),
    format: (file, bytes) => {
      const log = xfsLogBytes(bytes);
      const groups = log > 64 * mebibyte ? ["-d", "agsize=284m", "-l", "agnum=0"] : [];
      return ["mkfs.xfs", "-q", "-f", "-K", "-s", "size=4096", "-l", `size=${log}`, ...groups, file];
    },
    grownBytes: async ({ mount }, bytes, run) => {
      const [, size, blocks] = /^log\s.*bsize=(\d+)\s+blocks=(\d+)/m.exec(await run("xfs_growfs", "-n", mount)) ?? [];
      if (size === undefined) throw new AppError("internal", `cannot read the size of the log of ${mount}`);
      return atLeast(32, bytes) + Number(size) * Number(blocks);
    },
    grow: ({ mount }) => ["xfs_growfs", "-d", mount],
  },
};

const xfsMagic = 0x58465342;

export const fileSystemOf = async ({ mount }: Image): Promise<VolumeFileSystem> =>
  (await statfs(mount)).type === xfsMagic ? "xfs" : "ext4";

const sysResource = 1n << 24n;

/** The kernel grows a mounted ext4 only for a process with CAP_SYS_RESOURCE, which containers often lack. */
export async function growsExt4(): Promise<boolean> {
  const [, effective = "0"] = /^CapEff:\s*(\w+)/m.exec(await readFile("/proc/self/status", "utf8")) ?? [];
  return (BigInt(`0x${effective}`) & sysResource) !== 0n;
}

/** @returns the first installed file system, preferring one that can grow here */
export async function chooseFileSystem(run: Run): Promise<VolumeFileSystem | undefined> {
  const order = (await growsExt4()) ? (["ext4", "xfs"] as const) : (["xfs", "ext4"] as const);
  for (const type of order) if (await isInstalled(type, run)) return type;
  return undefined;
}

export const isInstalled = (type: VolumeFileSystem, run: Run): Promise<boolean> =>
  run(`mkfs.${type}`, "-V").then(
    () => true,
    () => false,
  );
