import { expect, test } from "vitest";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { watchDisk } from "../../../../src/subsystems/datastore/watch-disk.ts";

test("reports a disk that stays slow, with its cause, until it is fast again", async () => {
  const notices = createNotices();
  const times = [300, 5, 250, 400, 180, 8];
  const watch = watchDisk("/data", { notices, measure: async () => times.shift() ?? 0 });
  const looks: (string | undefined)[] = [];
  while (times.length > 0) {
    await watch.reconcile(AbortSignal.timeout(1_000));
    looks.push(notices.all()[0]?.message);
  }
  const slow = expect.stringMatching(/^the disk of \/data needs 180 ms to store a write/);
  expect(looks).toEqual([undefined, undefined, undefined, undefined, slow, undefined]);
  expect(notices.all()).toEqual([]);
});

test("reports a disk that has become read-only as a root cause, until it accepts a write", async () => {
  const notices = createNotices();
  const results = [() => Promise.reject(Object.assign(new Error("read-only"), { code: "EROFS" })), async () => 1];
  const watch = watchDisk("/data", { notices, measure: async () => (await results.shift()?.()) ?? 0 });
  await watch.reconcile(AbortSignal.timeout(1_000));
  expect(notices.all()).toMatchObject([
    { rootCause: true, message: expect.stringMatching(/\/data refuses writes.*dmesg/) },
  ]);
  await watch.reconcile(AbortSignal.timeout(1_000));
  expect(notices.all()).toEqual([]);
});
