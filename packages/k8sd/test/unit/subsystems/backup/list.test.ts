import { describe, expect, test } from "vitest";
import type { SnapshotHeader } from "../../../../src/subsystems/backup/format/header.ts";
import { checkedDirectory, type StoredSnapshot, snapshotName } from "../../../../src/subsystems/backup/list.ts";
import { outdated, type Retention, removeEach } from "../../../../src/subsystems/backup/retention.ts";
import { decodeClusterSecrets, encodeClusterSecrets } from "../../../../src/subsystems/backup/secrets.ts";

function stored(id: string, createdAt: number, more: Partial<SnapshotHeader> = {}): StoredSnapshot {
  const header = {
    id,
    cluster: { id: "ours", epoch: 1 },
    node: "n1",
    engine: "sqlite",
    revision: 1,
    keys: 1,
    createdAt,
    versions: {},
    origin: "scheduled",
    store: false,
    key: { id: "", ephemeral: "" },
    ...more,
  } as const;
  const name = snapshotName(createdAt, id);
  return { name, path: `/s/${name}`, bytes: 1, header };
}

const deleted = (all: readonly StoredSnapshot[], retention: Partial<Retention>) =>
  outdated(all, { clusterId: "ours", origin: "scheduled", store: false, keep: 1, ...retention }).map(
    ({ header }) => header?.id,
  );

describe("snapshots in a directory", () => {
  test("have names that sort by time", () => {
    const names = [1_700_000_000_000, 1_700_000_001_000, 1_800_000_000_000].map((at) =>
      snapshotName(at, "abcdefghijk"),
    );
    expect(names[0]).toBe("20231114T221320Z-abcdefgh.k8s-snapshot");
    expect(names.toSorted()).toEqual(names);
  });

  test("of the cluster are deleted beyond the limit, the oldest first", () => {
    const all = [stored("a", 1), stored("c", 3), stored("b", 2)];
    const names = (keep: number) => deleted(all, { keep });
    expect(names(2)).toEqual(["a"]);
    expect(names(1)).toEqual(["b", "a"]);
    expect(names(3)).toEqual([]);
    expect(names(0)).toEqual([]);
  });

  test("just saved are kept, also by a node whose clock is behind", () => {
    const all = [stored("new", 1), stored("a", 2), stored("b", 3)];
    expect(deleted(all, { keep: 2, saved: snapshotName(1, "new") })).toEqual(["a"]);
  });

  test("of another cluster and unreadable ones are kept and do not count", () => {
    const broken = { name: "x", path: "/s/x", bytes: 3, problem: "its header is damaged" };
    const all = [broken, stored("other", 0, { cluster: { id: "theirs", epoch: 1 } }), stored("a", 1), stored("b", 2)];
    expect(deleted(all, {})).toEqual(["a"]);
  });

  test.each([false, true])("are deleted only by the retention of their own origin (store: %s)", (store) => {
    const origins = ["manual", "upgrade", undefined, "scheduled", "rotating"];
    const all = origins.flatMap((origin) => [1, 2].map((at) => stored(`${origin}-${at}`, at, { origin, store })));
    expect(deleted(all, { store })).toEqual(["scheduled-1"]);
    expect(deleted(all, { store, origin: "rotating" })).toEqual(["rotating-1"]);
  });

  test("of a node that has left or has another name now count too", () => {
    expect(deleted([stored("a", 1, { node: "earlier" }), stored("b", 2)], {})).toEqual(["a"]);
  });

  test("that were renamed or downloaded are kept", () => {
    const renamed = { ...stored("renamed", 1), name: "before-the-move.k8s-snapshot" };
    expect(deleted([renamed, stored("downloaded", 2, { store: true }), stored("a", 3)], {})).toEqual([]);
  });

  test("need an absolute path", () => {
    expect(checkedDirectory("/a/../b")).toBe("/b");
    expect(() => checkedDirectory("a")).toThrow("it is not an absolute path");
  });
});

test("secrets can be restored, but not from another format", () => {
  const secrets = { pki: { "ca-crt": "c", "ca-key": "k" }, sealKey: "czE=" };
  expect(decodeClusterSecrets(encodeClusterSecrets(secrets))).toEqual(secrets);
  expect(() => decodeClusterSecrets('{"version":2,"pki":{},"sealKey":""}')).toThrow("have an unknown format");
});

test("removeEach reports a snapshot that cannot be deleted, and deletes all others", async () => {
  const left = new Set(["locked", "b", "c"]);
  const remove = async (name: string) => {
    if (name === "locked") throw new Error("EPERM");
    left.delete(name);
  };
  await expect(removeEach([...left], remove)).rejects.toThrow("EPERM");
  expect([...left]).toEqual(["locked"]);
});
