import type { DiskSpace } from "@k8sd/lib/disk-space.ts";
import { describe, expect, test } from "vitest";
import { diskNotice } from "../../../../src/core/node/disk-notice.ts";

function noticeOf(disks: Readonly<Record<string, Partial<DiskSpace>>>) {
  return diskNotice(["/missing", ...Object.keys(disks)], async (path) => {
    if (!(path in disks)) throw new Error("ENOENT");
    return { path, device: 1, freeBytes: 2 ** 30, usedPart: 0.5, inodes: undefined, ...disks[path] };
  });
}

describe("diskNotice", () => {
  test("warns from 80 % of the space or the inodes, once for each disk", async () => {
    expect(await noticeOf({ "/a": { usedPart: 0.79 } })).toBeUndefined();
    expect(await noticeOf({ "/a": { usedPart: 0.8 }, "/b": { usedPart: 0.8 } })).toEqual({
      reason: "NearlyFull",
      harmless: true,
      message: "the disk of /a is 80 % full (1.0 GiB free). Free some space or enlarge it; 'df -h /a' shows the disk",
    });
    expect((await noticeOf({ "/a": { inodes: { free: 100, usedPart: 0.9 } } }))?.message).toMatch(/90 % of its inodes/);
  });

  test("reports a full disk as a root cause, with path and free bytes", async () => {
    expect(await noticeOf({ "/a": { usedPart: 0.9 }, "/run": { device: 2, freeBytes: 4096 } })).toMatchObject({
      rootCause: true,
      message: expect.stringMatching(/^the disk of \/run is full \(4.0 KiB free\)[^;]*; 'df -h \/run' shows the disk$/),
    });
  });

  test("reports a disk without inodes although it has space", async () => {
    expect(await noticeOf({ "/a": { inodes: { free: 0, usedPart: 1 } } })).toMatchObject({
      rootCause: true,
      message: expect.stringMatching(/has run out of inodes .*'df -i \/a'/),
    });
  });
});
