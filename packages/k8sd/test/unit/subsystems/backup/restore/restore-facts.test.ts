import { describe, expect, test } from "vitest";
import { sameCluster } from "../../../../../src/subsystems/backup/restore/restore-facts.ts";

const pki = { "ca-crt": "ca", "client-ca-crt": "client", "service-account-key": "key" };
const onOwn = { ...pki, "etcd-ca-crt": "etcd" };
const onTheirs = { ...pki, "datastore-ca-crt": "theirs" };
const clusterId = "one";

const same = (saved: object, own: object, id = clusterId): boolean =>
  sameCluster(
    { cluster: { id, name: "", createdAt: 0, epoch: 1 } as never, secrets: { pki: saved, sealKey: "" } },
    { pki: own, clusterId },
  );

describe("a snapshot belongs to this node's cluster", () => {
  test.each([
    ["with the same secrets", onOwn, onOwn],
    ["from before a migration from an external etcd", onTheirs, onOwn],
    [
      "from before its CAs were replaced",
      { ...onOwn, "cluster-crt": "k8sd" },
      { "ca-crt": "new", "service-account-key": "new", "cluster-crt": "k8sd" },
    ],
    ["from before a migration to an external etcd", onOwn, { ...onOwn, "datastore-ca-crt": "theirs" }],
  ])("%s", (_when, saved, own) => {
    expect(same(saved, own)).toBe(true);
  });

  test.each([
    ["other CAs", { ...onOwn, "ca-crt": "other" }, onOwn],
    ["another CA for etcd", { ...onOwn, "etcd-ca-crt": "other" }, onOwn],
    ["only the CA for etcd", { "etcd-ca-crt": "etcd" }, onOwn],
    ["another key for service accounts", { ...onTheirs, "service-account-key": "other" }, onOwn],
  ])("but not with %s", (_what, saved, own) => {
    expect(same(saved, own)).toBe(false);
  });

  test("but not only because of its CAs", () => {
    expect(same(onOwn, onOwn, "another")).toBe(false);
  });
});
