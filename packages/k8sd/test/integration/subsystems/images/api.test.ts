import { createHash } from "node:crypto";
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type ImageOptions, makeImage } from "../../../../../../packaging/upstream/images/oci.ts";
import { createPaths, type Paths } from "../../../../src/core/host/paths.ts";
import type { StoredMember } from "../../../../src/core/ledger/records.ts";
import type { NodeContext } from "../../../../src/core/node/context.ts";
import { loadNodeKey, nodeIdOf } from "../../../../src/core/node/key.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { createJournal } from "../../../../src/core/node-db/journal.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";
import { storedAsIs } from "../../../../src/core/operations/plan.ts";
import { createRunner } from "../../../../src/core/operations/runner.ts";
import { createPeerClient } from "../../../../src/core/peers/client.ts";
import { fingerprint } from "../../../../src/core/pki/fingerprint.ts";
import { createImagesApi } from "../../../../src/subsystems/images/api.ts";
import { ownArchitecture } from "../../../../src/subsystems/images/architectures.ts";
import { downloadSharedArchives } from "../../../../src/subsystems/images/download-shared-archives.ts";
import { createImportExecutors } from "../../../../src/subsystems/images/executors.ts";
import type { ImportState } from "../../../../src/subsystems/images/import-images.ts";
import { importImagesOperation } from "../../../../src/subsystems/images/plan.ts";
import { createImageArchives } from "../../../../src/subsystems/images/records.ts";
import { bootstrap, createNode } from "../membership/join/nodes.ts";
import { createTestCluster, signal, type TestCluster } from "../membership/tokens/support.ts";

const name = "registry.test/web:1";
const build = (version: string, more: Partial<ImageOptions> = {}) =>
  makeImage({ name, architecture: ownArchitecture, files: [], entrypoint: ["/web", version], ...more }).archive;
const archive = build("1");

let base: string;
let cluster: TestCluster;
beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8sd-images-"));
  cluster = await createTestCluster();
});
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
  await rm(base, { recursive: true });
});

/** A member of the cluster with its own directories, and without containerd. */
async function createMember(name: string, architectures = [ownArchitecture]) {
  const key = createHash("sha256").update(name).digest("hex");
  const paths = createPaths({ root: join(base, name), snap: "/snap", snapCommon: join(base, name, "common") });
  const { datastore } = cluster.controlPlane();
  const record: StoredMember = {
    id: nodeIdOf(key),
    name,
    role: "control-plane",
    state: "active",
    addresses: [],
    k8sdAddress: "",
    publicKeyFingerprint: key,
    incarnation: 1,
    versions: {},
    changedAt: 0,
  };
  const founder = { op: "delete", range: { key: "k8sd/members/founder" } } as const;
  const put = { op: "put", key: `k8sd/members/${record.id}`, value: JSON.stringify(record) } as const;
  await datastore.txn({ success: [founder, put] });
  const host = { paths, preflight: { system: async () => [] } } as unknown as NodeContext["host"];
  const items = architectures.map((architecture) => ({ status: { nodeInfo: { architecture } } }));
  const kube = async () => ({ list: async () => ({ items }) });
  const connections = () =>
    ({ datastore: async () => datastore, kube }) as unknown as ReturnType<NodeContext["connections"]>;
  const journal = createJournal(openNodeDb(":memory:"), cluster.now);
  const runner = createRunner({ journal, log: pino({ level: "silent" }), now: cluster.now });
  runner.register(importImagesOperation, {
    input: storedAsIs(),
    executors: createImportExecutors({ host, connections, now: cluster.now }),
  });
  const images = createImagesApi({
    connections,
    runner,
    paths,
    member: () => ({ id: record.id, node: { kubernetes: true } }) as ReturnType<NodeContext["member"]>,
    contact: () => "answers",
  });
  const notices = createNotices();
  const state: ImportState = { failed: new Map() };
  const follow = (from: Paths | undefined) =>
    downloadSharedArchives({
      host,
      notices,
      state,
      idleMs: 5_000,
      isBusy: () => journal.unfinished().length > 0,
      report: (report, abort) => images.report(report, { key }, abort),
      fetch: async (id, at) => {
        if (from === undefined) throw new Error("no control plane has it");
        const content = await readFile(join(from.sharedImages, `${id}.tar`));
        return (async function* () {
          yield content.subarray(at);
        })();
      },
    });
  const importFrom = (path: string) => images.import({ path, timeoutMs: 0 }, { requestId: crypto.randomUUID() }).result;
  /** Stands for containerd. */
  const importAll = async () => {
    const names = (await readdir(paths.sharedImages)).map((file) => [
      `shared/${file}`,
      { size: 0, modified: 0, images: [], importedAt: state.shared?.get(`shared/${file}`) },
    ]);
    await mkdir(join(paths.importedImages, ".."), { recursive: true });
    await writeFile(paths.importedImages, JSON.stringify(Object.fromEntries(names)));
  };
  const importAs = async (file: string, content: Buffer) => {
    await writeFile(join(base, file), content);
    return importFrom(join(base, file));
  };
  return { key, paths, images, notices, state, datastore, follow, importFrom, importAs, importAll };
}

const statesOf = async ({ images }: Awaited<ReturnType<typeof createMember>>) =>
  (await images.list(signal())).archives.map(({ name, nodes }) => [
    name,
    ...nodes.map((node) => `${node.name} ${node.state}`).sort(),
  ]);

test("every node fetches what one has imported, also one that joins later, and deletes what is removed", async () => {
  const n1 = await createMember("n1");
  await mkdir(join(base, "media"));
  await writeFile(join(base, "media/web.tar"), archive);
  await writeFile(join(base, "media/notes.txt"), "no image");
  const { archives } = await n1.importFrom(join(base, "media"));
  expect(archives).toMatchObject([{ name: "web.tar", images: ["registry.test/web:1"] }]);
  const n2 = await createMember("n2");
  const first = n2.follow(undefined);
  expect(await first.reconcile(signal())).toBe(0);
  await first.reconcile(signal());
  expect(n2.notices.all()[0]?.message).toContain("no control plane has it");
  // An interrupted copy is continued.
  await writeFile(join(n2.paths.sharedImages, `.${archives[0]?.id}.part`), archive.subarray(0, 1_000));
  const [own, other] = [n1.follow(undefined), n2.follow(n1.paths)];
  for (const follower of [own, other, other]) await follower.reconcile(signal());
  for (const follower of [own, other]) await follower.reconcile(signal());
  expect(await readFile(join(n2.paths.sharedImages, `${archives[0]?.id}.tar`))).toEqual(archive);
  expect(await statesOf(n1)).toEqual([["web.tar", "n1 importing", "n2 importing"]]);
  await n2.importAll();
  expect(await other.reconcile(signal())).toBe(5_000);
  expect(await statesOf(n1)).toEqual([["web.tar", "n1 importing", "n2 imported"]]);
  await n1.images.remove(archives[0]?.id ?? "", signal());
  await writeFile(join(n2.paths.sharedImages, "mine.tar"), "");
  for (const follower of [own, other]) await follower.reconcile(signal());
  expect([await readdir(n1.paths.sharedImages), await readdir(n2.paths.sharedImages)]).toEqual([[], ["mine.tar"]]);
});

test("the latest import of a tag is the last for every node, and an archive without a tag of its own goes", async () => {
  const n1 = await createMember("n1");
  const listed = async () => (await n1.images.list(signal())).archives.map((each) => [each.name, each.replaced]);
  const both = build("both", { alsoNamed: ["registry.test/db:1"] });
  await n1.importAs("both.tar", both);
  for (const version of ["1", "2", "3", "2"]) await n1.importAs(`${version}.tar`, build(version));
  const follower = n1.follow(undefined);
  for (let round = 0; round < 2; round++) await follower.reconcile(signal());
  // containerd may still reject the latest one.
  expect(await listed()).toHaveLength(4);
  await n1.importAll();
  await follower.reconcile(signal());
  expect(await listed()).toEqual([
    ["both.tar", [name]],
    ["2.tar", []],
  ]);
  const ids = (await n1.images.list(signal())).archives.map(({ id }) => `shared/${id}.tar`);
  expect([...(n1.state.shared?.keys() ?? [])]).toEqual(ids);
  expect(await readdir(n1.paths.sharedImages)).toHaveLength(2);

  await n1.importAs("again.tar", both);
  expect((await statesOf(n1)).at(-1)).toEqual(["again.tar", "n1 waiting"]);
  for (let round = 0; round < 2; round++) expect(await follower.reconcile(signal())).toBe(1_000);
  expect((await statesOf(n1)).at(-1)).toEqual(["again.tar", "n1 importing"]);
});

test("an archive of an earlier release stays, because its architecture is not recorded", async () => {
  const records = createImageArchives((await createMember("n1")).datastore);
  const old = { id: "old", name: "old", bytes: 1, images: [name] };
  await records.add([old, { ...old, id: "new", architectures: ["arm64"] }], { operation: "import", now: 1 }, signal());
  await records.report({ id: "n1", archives: { new: { state: "imported" } } }, signal());
  await records.removeSuperseded(signal());
  expect((await records.list(signal())).map(({ id }) => id)).toEqual(["old", "new"]);
});

test("the undo of an import puts a known archive back in its place", async () => {
  const records = createImageArchives((await createMember("n1")).datastore);
  const archives = (...ids: string[]) => ids.map((id) => ({ id, name: id, bytes: 1, images: [name] }));
  const ids = async () => (await records.list(signal())).map(({ id }) => id).join("");
  await records.add(archives("b", "a"), { operation: "first", now: 5_000 }, signal());
  // This control plane's clock is behind.
  for (let run = 0; run < 2; run++)
    await records.add(archives("b", "c", "c"), { operation: "second", now: 1_000 }, signal());
  expect(await ids()).toBe("abc");
  await records.undo("second", signal());
  expect(await ids()).toBe("ba");
});

test("an archive for another architecture is refused by name, unless a node has it", async () => {
  const other = build("1", { architecture: "riscv64" });
  await expect((await createMember("n1")).importAs("other.tar", other)).rejects.toThrow(
    `other.tar: its images are for the architecture riscv64, not ${ownArchitecture}`,
  );
  const n1 = await createMember("n1", [ownArchitecture, "riscv64"]);
  await n1.importAs("own.tar", archive);
  await n1.importAs("other.tar", other);
  const follower = n1.follow(undefined);
  for (let round = 0; round < 2; round++) await follower.reconcile(signal());
  expect(await statesOf(n1)).toEqual([
    ["own.tar", "n1 importing"],
    ["other.tar", "n1 skipped"],
  ]);
  expect(n1.state.shared?.size).toBe(1);
});

test("a wrong file among others is refused, and nothing is changed", async () => {
  const n1 = await createMember("n1");
  await mkdir(join(base, "media"));
  await writeFile(join(base, "media/web.tar"), archive);
  await writeFile(join(base, "media/zip.tar"), "PK");
  await expect(n1.importFrom(join(base, "media"))).rejects.toThrow("zip.tar: it is not a tar archive");
  await expect(n1.importFrom(join(base, "nothing"))).rejects.toThrow("no such file");
  await expect(n1.importFrom(n1.paths.root)).rejects.toThrow("no such file");
  await rm(join(base, "media/zip.tar"));
  await symlink("/nowhere/old.tar", join(base, "media/old.tar"));
  await expect(n1.importFrom(join(base, "media"))).rejects.toThrow(/old\.tar: .*no such file/);
  expect(await statesOf(n1)).toEqual([]);
  expect(await readdir(base)).toEqual(["media"]);
});

test("a member reads an archive of a control plane from any byte on", async () => {
  await using founder = await createNode("n1");
  await bootstrap(founder);
  const id = "ab".repeat(32);
  await mkdir(founder.paths.sharedImages, { recursive: true });
  await writeFile(join(founder.paths.sharedImages, `${id}.tar`), Buffer.alloc(5_000_000, "0123456789"));
  const client = createPeerClient({
    addresses: [founder.address],
    fingerprint: fingerprint(await readFile(founder.paths.clusterCert, "utf8")),
    identity: (await loadNodeKey(founder.paths.nodeKey)).certificate("n1"),
    retryForMs: 0,
  });
  const parts: Buffer[] = [];
  for await (const part of await client.archive(id, 4_000_005, signal())) parts.push(part);
  expect(Buffer.concat(parts).length).toBe(999_995);
  expect(Buffer.concat(parts).subarray(0, 6).toString()).toBe("567890");
  await expect(client.archive("cd".repeat(32), 0, signal())).rejects.toMatchObject({ kind: "not-found" });
});

test("a report about archives that the cluster does not have is not stored", async () => {
  const { key, images, datastore } = await createMember("n1");
  await images.report({ archives: { unknown: { state: "failed", reason: "x".repeat(4_000) } } }, { key }, signal());
  expect((await createImageArchives(datastore).reports(signal())).size).toBe(0);
});
