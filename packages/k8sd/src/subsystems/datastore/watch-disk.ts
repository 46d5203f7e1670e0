import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { errorCode, errorText } from "@k8sd/lib/app-error.ts";
import { diskNotice } from "../../core/node/disk-notice.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";

const lookMs = 20_000;
/** etcd loses its leader and clients time out when writes take longer. Good disks need less than 10 ms. */
const slowMs = 100;
/** Three slow looks in a row, because a backup or an update may occupy the disk for a moment. */
const looks = 3;
const failingMs = 2_000;

const remedies: Readonly<Record<string, string>> = {
  ENOSPC: "Free some space or enlarge it",
  EDQUOT: "Free some space or raise the disk quota",
  EROFS: "See 'dmesg' for the reason, repair the file system and mount it read-write",
  EIO: "See 'dmesg' for the reason, and repair or replace the disk",
};

/** Reports a disk that is too slow for the datastore or refuses writes, which is the cause of errors elsewhere. */
export function watchDisk(
  directory: string,
  { notices, measure = timeToWrite }: { notices: Pick<Notices, "set">; measure?: typeof timeToWrite },
): Controller {
  const last: number[] = [];
  return {
    name: "watch-disk",
    reconcile: async () => {
      try {
        last.push(await measure(directory));
      } catch (error) {
        const remedy = remedies[String(errorCode(error))];
        if (remedy === undefined) throw error;
        // DiskHasRoom reports a disk that is visibly full.
        const isReported = (await diskNotice([directory]))?.rootCause;
        const message = `the disk of ${directory} refuses writes (${errorText(error)}). ${remedy}`;
        notices.set("DiskWritable", isReported ? undefined : { reason: "WriteFailed", message, rootCause: true });
        return failingMs;
      }
      notices.set("DiskWritable", undefined);
      if (last.length > looks) last.shift();
      const least = Math.min(...last);
      notices.set("DiskFastEnough", last.length === looks && least > slowMs ? noticeOf(directory, least) : undefined);
      return lookMs;
    },
  };
}

function noticeOf(directory: string, ms: number): Notice {
  const message = `the disk of ${directory} needs ${Math.round(ms)} ms to store a write, and the datastore waits for each; it needs a disk with less than 10 ms, or one that other programs do not use`;
  return { reason: "SlowDisk", message, harmless: true };
}

/** Milliseconds until a small write is on the disk. */
export async function timeToWrite(directory: string): Promise<number> {
  const path = join(directory, ".disk-watch");
  const file = await open(path, "w", 0o600);
  try {
    await file.write(Buffer.alloc(4096));
    const start = performance.now();
    await file.datasync();
    return performance.now() - start;
  } finally {
    await file.close();
    await rm(path, { force: true });
  }
}
