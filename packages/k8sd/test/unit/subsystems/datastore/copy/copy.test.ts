import { describe, expect, test } from "vitest";
import { chunks, forEachParallel, takeBatch } from "../../../../../src/subsystems/datastore/copy/batches.ts";
import { createFingerprint, sameOrder } from "../../../../../src/subsystems/datastore/copy/fingerprint.ts";
import { ttlInCopy } from "../../../../../src/subsystems/datastore/copy/leases.ts";

const write = (size: number) => ({ key: Buffer.from("k"), value: Buffer.alloc(size) });

describe("takeBatch", () => {
  test("stays below etcd's limits", () => {
    expect(takeBatch(Array.from({ length: 300 }, () => write(1)))).toHaveLength(100);
    expect(takeBatch(Array.from({ length: 5 }, () => write(400_000)))).toHaveLength(2);
  });

  test("puts a very large value into a batch of its own", () => {
    expect(takeBatch([write(1_500_000), write(1)])).toHaveLength(1);
    expect(takeBatch([])).toEqual([]);
  });
});

describe("forEachParallel", () => {
  test("handles each item once, and at most `most` at a time", async () => {
    const done: number[] = [];
    let [now, most] = [0, 0];
    await forEachParallel(3, [1, 2, 3, 4, 5, 6, 7], async (item) => {
      now += 1;
      most = Math.max(most, now);
      await Promise.resolve();
      done.push(item);
      now -= 1;
    });
    expect([done, most]).toEqual([[1, 2, 3, 4, 5, 6, 7], 3]);
  });

  test("stops after the first failure", async () => {
    const begun: number[] = [];
    const work = async (item: number): Promise<void> => {
      begun.push(item);
      await Promise.resolve();
      if (item === 1) throw new Error("first");
    };
    await expect(forEachParallel(2, [1, 2, 3, 4, 5, 6], work)).rejects.toThrow("first");
    expect(begun.length).toBeLessThan(5);
  });

  test("chunks covers the whole list", () => {
    expect([...chunks([1, 2, 3, 4, 5], 2)]).toEqual([[1, 2], [3, 4], [5]]);
  });
});

describe("sameOrder", () => {
  test("accepts merged changes", () => {
    expect(sameOrder([5, 3, 9], [20, 20, 21])).toBe(true);
  });

  test("detects swapped changes", () => {
    expect(sameOrder([5, 3, 9], [20, 21, 22])).toBe(false);
  });

  test("accepts changes of one revision in any order, but not after later ones", () => {
    expect(sameOrder([4, 4, 6], [12, 11, 13])).toBe(true);
    expect(sameOrder([4, 4, 6], [11, 13, 12])).toBe(false);
  });

  test("detects a missing key", () => {
    expect(sameOrder([1, 2], [1])).toBe(false);
  });
});

describe("createFingerprint", () => {
  const kv = { createRevision: 1, modRevision: 1, version: 1, lease: 0n };
  const hashOf = (...kvs: { key: string; value: string; lease?: bigint }[]) => {
    const fingerprint = createFingerprint();
    for (const { key, value, lease } of kvs) {
      fingerprint.add({ ...kv, lease: lease ?? 0n, key: Buffer.from(key), value: Buffer.from(value) });
    }
    return fingerprint.result().hash;
  };

  test("distinguishes keys, values and leases", () => {
    const hashes = [
      hashOf({ key: "ab", value: "c" }),
      hashOf({ key: "a", value: "bc" }),
      hashOf({ key: "ab", value: "c", lease: 1n }),
      hashOf({ key: "a", value: "" }, { key: "b", value: "c" }),
    ];
    expect(new Set(hashes).size).toBe(hashes.length);
    expect(hashOf({ key: "ab", value: "c" })).toBe(hashes[0]);
  });
});

describe("ttlInCopy", () => {
  test("keeps the full TTL of a lease that may be renewed", () => {
    expect(ttlInCopy({ secondsLeft: 7, grantedSeconds: 10 })).toBe(10);
  });

  test("keeps the remaining time of an old lease", () => {
    expect(ttlInCopy({ secondsLeft: 900, grantedSeconds: 3600 })).toBe(900);
  });

  test("lets an expired lease expire soon", () => {
    expect(ttlInCopy({ secondsLeft: -1, grantedSeconds: 0 })).toBe(1);
  });
});
