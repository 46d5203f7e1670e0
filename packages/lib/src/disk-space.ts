import { stat, statfs } from "node:fs/promises";
import { formatBytes } from "./bytes.ts";

/** The file system of a directory, as `df` and `df -i` report it. */
export interface DiskSpace {
  readonly path: string;
  readonly device: number;
  /** Without the blocks that only root may use. */
  readonly freeBytes: number;
  /** From 0 to 1. */
  readonly usedPart: number;
  /** Undefined where the file system has no fixed number of inodes. */
  readonly inodes: { readonly free: number; readonly usedPart: number } | undefined;
}

/** File systems refuse writes before their last block and inode are in use. */
const leastBytes = 1024 ** 2;
const leastInodes = 16;
const nearlyFull = 0.8;

export async function readDiskSpace(path: string): Promise<DiskSpace> {
  const [{ dev }, { bsize, blocks, bfree, bavail, files, ffree }] = await Promise.all([stat(path), statfs(path)]);
  const used = blocks - bfree;
  return {
    path,
    device: dev,
    // A file system without a limit, such as ramfs, reports no blocks.
    freeBytes: blocks === 0 ? Number.POSITIVE_INFINITY : bavail * bsize,
    usedPart: blocks === 0 ? 0 : used / (used + bavail),
    inodes: files === 0 ? undefined : { free: ffree, usedPart: 1 - ffree / files },
  };
}

export interface DiskShortage {
  readonly isFull: boolean;
  /** What is short, and the remedy. */
  readonly message: string;
}

/** @returns undefined while less than 80 % of the disk's space and inodes are in use */
export function diskShortage({ path, freeBytes, usedPart, inodes }: DiskSpace): DiskShortage | undefined {
  const free = `${formatBytes(freeBytes)} free`;
  const space = (isFull: boolean, state: string): DiskShortage => ({
    isFull,
    message: `the disk of ${path} is ${state} (${free}). Free some space or enlarge it; 'df -h ${path}' shows the disk`,
  });
  const files = (isFull: boolean, state: string): DiskShortage => ({
    isFull,
    message: `the disk of ${path} ${state} (${inodes?.free} inodes and ${free}). Delete files; 'df -i ${path}' shows the disk`,
  });
  if (freeBytes < leastBytes) return space(true, "full");
  if (inodes !== undefined && inodes.free < leastInodes) return files(true, "has run out of inodes");
  if (usedPart >= nearlyFull) return space(false, `${Math.floor(usedPart * 100)} % full`);
  if (inodes === undefined || inodes.usedPart < nearlyFull) return undefined;
  return files(false, `uses ${Math.floor(inodes.usedPart * 100)} % of its inodes`);
}
