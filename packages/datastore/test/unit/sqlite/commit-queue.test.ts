import { pino } from "pino";
import { describe, expect, test, vi } from "vitest";
import type { Change } from "../../../src/mvcc/views.ts";
import { EtcdError, etcdErrors } from "../../../src/protocol/errors.ts";
import { createCommitQueue } from "../../../src/sqlite/commit-queue.ts";

const change: Change = {
  type: 1,
  kv: { key: Buffer.from("a"), value: Buffer.of(), createRevision: 0, modRevision: 2, version: 0, lease: 0n },
};

/** Records the calls. The test decides when a sync ends. */
function setUp({ fastDisk = false, longLog = false, syncsAtOnce = false, changes = [change] } = {}) {
  const calls: string[] = [];
  const syncs: { readonly done: () => void; readonly fail: (error: Error) => void }[] = [];
  const broken = vi.fn();
  const clock = { now: 0 };
  let failure: Error | undefined;
  const queue = createCommitQueue({
    store: {
      runBatch(run) {
        calls.push("batch");
        run();
        return changes;
      },
      pinReaders: () => void calls.push("pin"),
      releaseReaders: () => void calls.push("release"),
      markBroken: () => void calls.push("mark broken"),
    },
    wal: {
      sync: () => new Promise((done, fail) => (syncsAtOnce ? done() : void syncs.push({ done, fail }))),
      syncBlocking() {
        calls.push("sync");
        if (failure) throw failure;
      },
      isFast: () => fastDisk,
      needsCheckpoint: () => longLog,
      checkpoint: async () => void calls.push("checkpoint"),
    },
    log: pino({ enabled: false }),
    now: () => clock.now,
    published: (all) => void calls.push(all.length === 1 ? "published" : `published ${all.length}`),
    broken,
  });
  const sync = async (nth: number) => {
    await expect.poll(() => syncs.length).toBe(nth);
    return syncs[nth - 1];
  };
  const failNextSync = (error: Error) => {
    failure = error;
  };
  /** Writes one after the other, and counts the syncs on the event loop. */
  const write = async (times: number) => {
    for (let time = 0; time < times; time++) await queue.submit(() => time);
    return { blocking: calls.splice(0).filter((call) => call === "sync").length };
  };
  return { queue, calls, clock, broken, sync, syncs, failNextSync, write };
}

describe("commit queue", () => {
  test("answers and publishes after the sync, and commits jobs that arrive meanwhile together", async () => {
    const { queue, calls, sync, syncs } = setUp();
    const first = queue.submit(() => "one").then((value) => calls.push(value));
    const disk = await sync(1);
    const others = Promise.all([queue.submit(() => 2), queue.submit(() => 3)]);
    expect(calls).toEqual(["pin", "batch"]);
    disk?.done();
    await first;
    expect(calls.slice(0, 5)).toEqual(["pin", "batch", "release", "published", "one"]);
    (await sync(2))?.done();
    expect(await others).toEqual([2, 3]);
    expect(syncs.length).toBe(2);
  });

  test("shows a revision and publishes its events in the same turn", async () => {
    const { queue, calls, sync } = setUp();
    const written = queue.submit(() => 1);
    (await sync(1))?.done();
    // Other code may run between any two turns, and would tell a watch of the new revision.
    const seen: string[] = [];
    for (let turn = 0; turn < 20; turn++) {
      await Promise.resolve();
      seen.push(calls.slice(2).join());
    }
    await written;
    expect(seen).not.toContain("release");
    expect(seen).toContain("release,published");
  });

  test("rejects only the job that throws an EtcdError", async () => {
    const { queue, sync } = setUp();
    const good = queue.submit(() => 1);
    const bad = queue.submit(() => {
      throw etcdErrors.emptyKey();
    });
    const both = Promise.allSettled([good, bad]);
    (await sync(1))?.done();
    expect(await both).toMatchObject([{ value: 1 }, { reason: expect.any(EtcdError) }]);
  });

  test("runs a write once, even if it changes more keys than a call takes arguments", async () => {
    const { queue, calls, sync } = setUp({ changes: Array<Change>(300_000).fill(change) });
    const run = vi.fn(() => 1);
    const written = queue.submit(run);
    (await sync(1))?.done();
    expect(await written).toBe(1);
    expect(run).toHaveBeenCalledOnce();
    expect(calls).toContain("published 300000");
  });

  test("rejects only the job that throws an unexpected error", async () => {
    const { queue, sync, broken } = setUp();
    const bad = queue.submit(() => {
      throw new TypeError("a mistake");
    });
    const good = queue.submit(() => 1);
    const both = Promise.allSettled([bad, good]);
    (await sync(1))?.done();
    expect(await both).toMatchObject([{ reason: expect.any(TypeError) }, { value: 1 }]);
    expect(broken).not.toHaveBeenCalled();
  });

  test("rejects all jobs after a failed sync", async () => {
    const { queue, calls, broken, sync } = setUp();
    const written = Promise.allSettled([queue.submit(() => 1)]);
    const disk = await sync(1);
    const waiting = Promise.allSettled([queue.submit(() => 2), queue.runExclusive(async () => {})]);
    disk?.fail(new Error("EIO"));
    expect((await written)[0]).toMatchObject({ reason: { message: "etcdserver: server stopped" } });
    expect(await waiting).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
    expect(calls).not.toContain("published");
    expect(broken).toHaveBeenCalledOnce();
    await expect(queue.submit(() => 3)).rejects.toThrow("server stopped");
  });

  test("delays commits during exclusive work, and waits for both on close", async () => {
    const { queue, calls, sync } = setUp();
    const work = Promise.withResolvers<void>();
    const exclusive = queue.runExclusive(() => work.promise);
    (await sync(1))?.done();
    await expect.poll(() => calls).toContain("published");
    const before = calls.length;
    const later = queue.submit(() => 1);
    const closed = queue.close();
    await new Promise((resolve) => setImmediate(resolve));
    expect(calls.length).toBe(before);
    work.resolve();
    await exclusive;
    (await sync(2))?.done();
    expect(await later).toBe(1);
    await closed;
  });

  test("syncs a single write on a thread also on a fast disk, so that a stall does not block reads", async () => {
    const { queue, calls, sync } = setUp({ fastDisk: true });
    const written = queue.submit(() => 1);
    (await sync(1))?.done();
    expect(await written).toBe(1);
    expect(calls).toEqual(["pin", "batch", "release", "published"]);
  });

  test("syncs a bulk load on the event loop only if the disk is fast", async () => {
    for (const fastDisk of [true, false]) {
      const { write } = setUp({ fastDisk, syncsAtOnce: true });
      expect(await write(20)).toEqual({ blocking: fastDisk ? 4 : 0 });
    }
  });

  test("ends a bulk load at a pause, a shared batch or a read", async () => {
    const { queue, clock, write } = setUp({ fastDisk: true, syncsAtOnce: true });
    await write(20);
    clock.now += 6;
    expect(await write(17)).toEqual({ blocking: 1 });
    await Promise.all([queue.submit(() => 1), queue.submit(() => 2)]);
    expect(await write(16)).toEqual({ blocking: 1 });
    queue.noteRead();
    expect(await write(100)).toEqual({ blocking: 0 });
    clock.now += 1_000;
    expect(await write(17)).toEqual({ blocking: 1 });
  });

  test("marks the store as broken after a failed sync on the event loop", async () => {
    const { queue, calls, broken, failNextSync, write } = setUp({ fastDisk: true, syncsAtOnce: true });
    await write(20);
    failNextSync(new Error("EIO"));
    await expect(queue.submit(() => 1)).rejects.toThrow("server stopped");
    expect(calls).toEqual(["batch", "sync", "mark broken"]);
    expect(broken).toHaveBeenCalledOnce();
    await expect(queue.submit(() => 2)).rejects.toThrow("server stopped");
  });

  test("checkpoints after the answers and before the next commit", async () => {
    const { queue, calls, sync } = setUp({ longLog: true });
    const first = queue.submit(() => "one").then((value) => calls.push(value));
    (await sync(1))?.done();
    await first;
    expect(calls).toEqual(["pin", "batch", "release", "published", "one"]);
    const second = queue.submit(() => "two");
    (await sync(2))?.done();
    expect(await second).toBe("two");
    expect(calls.slice(5, 8)).toEqual(["checkpoint", "pin", "batch"]);
  });
});
