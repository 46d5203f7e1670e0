import { stat, statfs, truncate } from "node:fs/promises";
import { dirname } from "node:path";
import { AppError, errorText, isMissingFile } from "@k8sd/lib/app-error.ts";
import { formatBytes } from "@k8sd/lib/bytes.ts";
import type { Run } from "./file-systems.ts";

/** kubelet evicts Pods when less than 1 GiB is free. */
const spareBytes = 1.5 * 1024 ** 3;

/** The space that volumes may take in a directory, which need not exist yet. */
export async function freeBytes(directory: string): Promise<number> {
  try {
    const { bavail, bsize } = await statfs(directory);
    return Math.max(bavail * bsize - spareBytes, 0);
  } catch (error) {
    if (!isMissingFile(error)) throw error;
    return freeBytes(dirname(directory));
  }
}

/**
 * Brings a file to at least this size, and allocates its holes if the space is to be reserved.
 * @returns false when the disk's file system cannot reserve space
 */
export async function allocate(file: string, bytes: number, reserve: boolean, run: Run): Promise<boolean> {
  const { size, blocks } = await stat(file);
  const missing = bytes - blocks * 512;
  let isReserved = true;
  if (reserve && missing > 0) {
    const free = await freeBytes(dirname(file));
    if (missing > free) {
      const message = `cannot reserve ${formatBytes(missing)}: ${dirname(dirname(file))} has room for ${formatBytes(free)}`;
      throw new AppError("conflict", message, {
        remedy: 'Request less, free disk space, or use a StorageClass with the parameter reserve: "false".',
      });
    }
    await run("fallocate", "--length", String(bytes), file).catch((error: unknown) => {
      if (!/not supported/i.test(errorText(error))) throw error;
      isReserved = false;
    });
  }
  if (size < bytes) await truncate(file, bytes);
  return isReserved;
}
