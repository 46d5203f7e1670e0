import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import {
  findUnreadableObjects,
  readApiVersions,
} from "../../../../../src/subsystems/upgrade/checks/find-unreadable-objects.ts";
import { createTestCluster, signal, type TestCluster } from "../../membership/tokens/support.ts";

let cluster: TestCluster;
let folder: string;
const release = (name: string) => join(folder, name);

beforeEach(async () => {
  cluster = await createTestCluster();
  folder = await mkdtemp(join(tmpdir(), "k8sd-unreadable-"));
});
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

/** A kube-apiserver that has these packages. */
async function program(name: string, packages: readonly string[]): Promise<void> {
  await mkdir(release(name));
  const text = packages.map((path) => `type:*k8s.io/api/${path}.Object\0`).join("");
  // One of them is at the border of two parts of the file.
  await writeFile(join(release(name), "kube-apiserver"), `${"\0".repeat(1024 ** 2 - 20)}${text}\0\xff`, "latin1");
}

/** An object as kube-apiserver writes it. */
function stored(apiVersion: string, kind: string): Buffer {
  const field = (tag: number, bytes: Buffer) => Buffer.concat([Buffer.from([tag, bytes.length]), bytes]);
  const type = Buffer.concat([field(0x0a, Buffer.from(apiVersion)), field(0x12, Buffer.from(kind))]);
  return Buffer.concat([Buffer.from("k8s\0"), field(0x0a, type), field(0x12, Buffer.from("the object"))]);
}

async function put(objects: Readonly<Record<string, Buffer | string>>): Promise<void> {
  const { datastore } = cluster.controlPlane();
  const ops = Object.entries(objects).map(([key, value]) => ({ op: "put", key: `/registry/${key}`, value }) as const);
  await datastore.txn({ success: ops });
}

const find = (from: string, to: string) => {
  const { datastore } = cluster.controlPlane();
  return findUnreadableObjects(async () => datastore)([release(from), release(to)], signal());
};

test("names objects in a version of their API that the next release does not have", async () => {
  await program("old", ["scheduling/v1alpha2", "resource/v1beta1", "core/v1"]);
  await program("new", ["scheduling/v1alpha3", "resource/v1beta1", "core/v1"]);
  const workload = stored("scheduling.k8s.io/v1alpha2", "Workload");
  const many = Array.from({ length: 120 }, (_, index) => [`podgroups/b/${String(index).padStart(3, "0")}`, workload]);
  await put({
    "configmaps/a/one": stored("v1", "ConfigMap"),
    "example.org/workloads/a/one": '{"apiVersion":"scheduling.example.org/v1alpha2"}',
    "priorityclasses/high": stored("scheduling.k8s.io/v1", "PriorityClass"),
    "resourceclaims/a/one": stored("resource.k8s.io/v1beta1", "ResourceClaim"),
    "workloads/a/one": workload,
  });
  expect(await find("old", "old")).toEqual([]);
  expect((await find("old", "new")).map(({ reason }) => reason)).toEqual([
    "the new Kubernetes cannot read objects of scheduling.k8s.io/v1alpha2: workloads/a/one",
  ]);
  await put(Object.fromEntries(many));
  expect((await find("old", "new"))[0]?.reason).toMatch(/: podgroups\/b\/000, .*\/001, .*\/002 and 118 more$/);
});

test("says nothing when a program does not tell its APIs", async () => {
  await program("old", ["scheduling/v1alpha2"]);
  await program("silent", []);
  await put({ "workloads/a/one": stored("scheduling.k8s.io/v1alpha2", "Workload") });
  expect(await find("old", "silent")).toEqual([]);
  expect(await find("old", "missing")).toEqual([]);
  expect([...(await readApiVersions(join(release("old"), "kube-apiserver")))]).toEqual(["scheduling/v1alpha2"]);
});
