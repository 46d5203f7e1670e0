import { randomUUID } from "node:crypto";
import { readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { temporaryFolder } from "../../../../../datastore/test/support/engine-process.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { clusterKey, configKey, memberKey } from "../../../../src/core/ledger/records.ts";
import { encryptionKeysRecord } from "../../../../src/core/secrets/encryption-keys.ts";
import { sealRecordKey } from "../../../../src/core/secrets/saved-keys.ts";
import { createSeal } from "../../../../src/core/secrets/seal.ts";
import { createTestCluster, root, signal } from "../membership/tokens/support.ts";
import { type ControlPlane, type ControlPlanes, createControlPlanes } from "./control-planes.ts";

const stack = new AsyncDisposableStack();
let datastore: Datastore;
let folder = "";
beforeAll(async () => {
  datastore = stack.use(await createTestCluster()).controlPlane().datastore;
  folder = stack.use(await temporaryFolder()).path;
});
afterAll(() => stack.disposeAsync());

const everything = { from: "/", end: "l" };

async function emptyCluster() {
  await datastore.txn({ success: [{ op: "delete", range: everything }] });
  const cluster = createControlPlanes(datastore, join(folder, randomUUID()));
  await cluster.store.write(
    [
      { key: clusterKey, value: { id: "cluster" } },
      { key: configKey, value: emptyClusterConfig() },
    ],
    signal(),
  );
  return cluster;
}

/** Three control planes with a Secret in plain text. */
async function plainCluster() {
  const cluster = await emptyCluster();
  const all = [await cluster.add("n1"), await cluster.add("n2"), await cluster.add("n3")] as const;
  const [n1, n2, n3] = all;
  await n1.write("old");
  return { cluster, all, n1, n2, n3 };
}

async function encryptedCluster() {
  const made = await plainCluster();
  await change(made.n1, "enable");
  await made.cluster.run(made.all);
  return made;
}

const change = (node: ControlPlane, action: "enable" | "rotate") => node.api.change({ action }, root, signal());

/** @returns the name of the only key */
async function expectOneKey(cluster: ControlPlanes, all: readonly ControlPlane[]): Promise<string> {
  const keys = await cluster.keys();
  expect(keys).toMatchObject({ phase: "done", older: [] });
  for (const node of all) {
    await node.follow();
    await node.reload();
    expect((await readFile(node.paths.encryptionConfig, "utf8")).match(/k8sd-\w+/g)).toEqual([keys?.newest.name]);
  }
  expect(new Set(await cluster.stored())).toEqual(new Set([`k8s:enc:secretbox:v1:${keys?.newest.name}:`]));
  return keys?.newest.name ?? "";
}

/** @returns a function that returns the datastore to its present state */
async function saveDatastore(): Promise<() => Promise<void>> {
  const { kvs } = await datastore.range(everything);
  return async () => {
    await datastore.txn({ success: [{ op: "delete", range: everything }] });
    await datastore.txn({ success: kvs.map(({ key, value }) => ({ op: "put", key, value })) });
  };
}

describe("k8s secrets enable", () => {
  test("encrypts all Secrets, erases each datastore's files, and stores the key only sealed", async () => {
    const { cluster, all, n1 } = await plainCluster();
    for (let count = 0; count < 70; count += 1) await n1.write(`page-${count}`);
    expect(await n1.api.status(signal())).toMatchObject({ encryption: "off", secrets: { encrypted: 0, plain: 71 } });
    await change(n1, "enable");
    await cluster.run(all);
    const name = await expectOneKey(cluster, all);
    expect(all.map(({ erased }) => erased)).toEqual([1, 1, 1]);
    expect(await cluster.store.keys("k8sd/secrets/", signal())).toEqual([encryptionKeysRecord]);
    const { kvs, revision } = await datastore.range(everything);
    expect(Buffer.concat(kvs.map(({ value }) => value)).toString()).not.toContain(
      (await cluster.keys())?.newest.secret,
    );
    expect((await stat(n1.paths.encryptionConfig)).mode & 0o777).toBe(0o600);

    const again = await change(n1, "enable");
    expect(again).toMatchObject({ encryption: "on", key: { name }, secrets: { encrypted: 74, plain: 0 } });
    await cluster.run(all);
    const after = await datastore.range({ prefix: "k8sd/" });
    expect(after.kvs.filter(({ modRevision }) => modRevision > revision)).toEqual([]);
  });

  test.each([
    ["is down", new AppError("unavailable", "no route"), /n3 does not respond: no route/],
    ["has an earlier k8sd", new AppError("not-found", "not found"), /the k8sd of n3 is too old/],
    ["has the user's file", "--encryption-provider-config=/etc/own.yaml", /on n3, .* your own .*\/etc\/own\.yaml/],
    ["keeps Secrets elsewhere", "--etcd-servers-overrides=/secrets#https://127.0.0.1:1", /on n3, .* another etcd/],
  ])("changes nothing when a control plane %s", async (_name, cause, message) => {
    const { cluster, n1, n3 } = await plainCluster();
    if (typeof cause === "string") await writeFile(join(n3.paths.args, "kube-apiserver"), `${cause}\n`);
    else cluster.peers.set("n3", () => Promise.reject(cause));
    await expect(change(n1, "enable")).rejects.toThrow(message);
    expect(await cluster.keys()).toBeUndefined();
  });
});

describe("k8s secrets rotate", () => {
  test("refuses a cluster without encryption", async () => {
    await expect(change((await plainCluster()).n1, "rotate")).rejects.toThrow("they are not encrypted");
  });

  test("keeps every Secret readable on every API server when k8sd is killed before any write", async () => {
    const { cluster, all, n2 } = await encryptedCluster();
    const names = new Set<string>();
    for (let before = 1; ; before += 1) {
      await change(n2, "rotate");
      cluster.shared.fate = { before, seen: 0 };
      await cluster.run(all);
      names.add(await expectOneKey(cluster, all));
      expect(names.size).toBe(before);
      if (cluster.shared.fate.seen < before) break;
    }
    expect(names.size).toBeGreaterThan(10);
  });

  test("waits for a control plane that is down or joins, and continues without the one that began", async () => {
    const { cluster, n1, n2, n3 } = await encryptedCluster();
    const { key } = await change(n1, "rotate");
    const joiner = { id: "n4", name: "n4", role: "control-plane", state: "joining" };
    await cluster.store.write([{ key: memberKey("n4"), value: joiner }], signal());
    await cluster.run([n2, n3], 5);
    expect(await change(n2, "rotate")).toMatchObject({
      key,
      phase: "read",
      "waiting-for": [{ node: "n1" }, { node: "n4", reason: "it is joining" }],
    });
    await n1.follow();
    await n1.reload();
    const removed = ["n1", "n4"].map((id) => ({ key: memberKey(id), value: { ...joiner, id, state: "removed" } }));
    await cluster.store.write(removed, signal());
    await cluster.run([n2, n3]);
    expect(await expectOneKey(cluster, [n2, n3])).toBe(key?.name);
  });

  test("keeps every Secret readable on an only control plane when another one joins", async () => {
    const cluster = await emptyCluster();
    const n1 = await cluster.add("n1");
    await change(n1, "enable");
    await cluster.run([n1]);
    await change(n1, "rotate");
    for (let pass = 0; pass < 3; pass += 1) await n1.follow();
    const n2 = await cluster.add("n2");
    await cluster.run([n2, n1]);
    await expectOneKey(cluster, [n1, n2]);
  });

  test("names an argument that deletes k8sd's, and ends without it", async () => {
    const { cluster, all, n1 } = await encryptedCluster();
    await change(n1, "rotate");
    n1.extraArgs["--encryption-provider-config"] = null;
    await writeFile(join(n1.paths.args, "kube-apiserver"), "--v=2\n");
    await n1.follow();
    const reason = "your arguments of kube-apiserver override --encryption-provider-config";
    expect((await n1.api.status(signal()))["waiting-for"]).toContainEqual({ node: "n1", reason });
    delete n1.extraArgs["--encryption-provider-config"];
    await cluster.run(all);
    await expectOneKey(cluster, all);
  });

  test("keeps the old key and names the reason while a Secret cannot be written", async () => {
    const { cluster, all, n1 } = await encryptedCluster();
    cluster.shared.denied = "old";
    await change(n1, "rotate");
    await cluster.run(all, 14);
    const status = await n1.api.status(signal());
    expect(status.phase).toBe("rewrite");
    expect(status["waiting-for"]).toContainEqual({ node: "n1", reason: "a webhook denies old" });
    cluster.shared.denied = "";
    n1.restart();
    await cluster.run(all);
    await expectOneKey(cluster, all);
  });
});

describe("the keys of Secrets", () => {
  test.each(["the encryption", "a rotation"])("survive a return of the datastore to before %s", async (what) => {
    const { cluster, all, n1 } = await (what === "a rotation" ? encryptedCluster() : plainCluster());
    const old = (await cluster.keys())?.newest.name;
    const restore = await saveDatastore();
    await change(n1, what === "a rotation" ? "rotate" : "enable");
    await cluster.run(all);
    const present = await expectOneKey(cluster, all);
    await restore();
    await n1.write("since-the-restore");
    for (const node of all) await node.follow();
    for (const node of all) await node.reload();
    await cluster.run(all);
    expect([old, present]).not.toContain(await expectOneKey(cluster, all));
  });

  test("stay on the node, and are not written to a datastore that has lost the cluster", async () => {
    const { cluster, all, n1 } = await encryptedCluster();
    const name = await expectOneKey(cluster, all);
    await datastore.txn({ success: [{ op: "delete", range: everything }] });
    await expect(n1.follow()).rejects.toThrow("the datastore does not contain this cluster");
    expect((await datastore.range(everything)).count).toBe(0);
    expect(await readFile(n1.paths.encryptionConfig, "utf8")).toContain(name);
  });

  test("are switched on again after an earlier release has dropped the setting", async () => {
    const { cluster, n1 } = await encryptedCluster();
    await n1.follow();
    await cluster.store.write([{ key: configKey, value: emptyClusterConfig() }], signal());
    await n1.follow();
    const config = await cluster.store.read(configKey, signal());
    expect(config?.value).toMatchObject({ apiserver: { "encrypt-secrets": true } });
    await n1.follow();
    expect(await cluster.store.read(configKey, signal())).toEqual(config);
  });

  test("are written again when their file is damaged", async () => {
    const { cluster, all, n1 } = await encryptedCluster();
    const name = await expectOneKey(cluster, all);
    for (const damage of ["", "\0\0\0", "resources: [{"]) {
      await writeFile(n1.paths.encryptionConfig, damage);
      expect(await expectOneKey(cluster, all)).toBe(name);
    }
  });

  test("are rotated when a change of the seal key has ended", async () => {
    const { cluster, all, n1 } = await encryptedCluster();
    const name = await expectOneKey(cluster, all);
    cluster.shared.seal = createSeal(Buffer.concat([Buffer.alloc(32, 8), Buffer.alloc(32, 7)]));
    await cluster.store.write([{ key: sealRecordKey, value: { seals: "new", leaving: "old" } }], signal());
    expect(await expectOneKey(cluster, all)).toBe(name);
    await cluster.store.write([{ key: sealRecordKey, value: { seals: "new" } }], signal());
    await n1.follow();
    await cluster.run(all);
    expect(await expectOneKey(cluster, all)).not.toBe(name);
  });
});
