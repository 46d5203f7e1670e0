import { readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { pkiFiles } from "../../../../src/core/components/certificates.ts";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { parseArgs } from "../../../../src/core/host/services/args-file.ts";
import { clusterKey } from "../../../../src/core/ledger/records.ts";
import { connectDatastore } from "../../../../src/core/node/connections.ts";
import { bootstrap, createNode, joinCluster, membersOf, type TestNode, token } from "../membership/join/nodes.ts";

/** The messages of the unmet conditions, or the error of the request. */
async function problemsOf(node: TestNode): Promise<string> {
  const { json } = await node.call("GET", "/1.0/k8sd/status");
  if (json.error !== "") return String(json.error);
  const { status } = json.metadata as { status: { conditions: { ok: boolean; message: string }[] } };
  return status.conditions.flatMap(({ ok, message }) => (ok ? [] : [message])).join("\n");
}

async function whileStopped(node: TestNode, damage: () => Promise<unknown>): Promise<void> {
  await node.stop();
  await damage();
  await node.start();
}

const zero = async (path: string, from: number, to?: number): Promise<void> =>
  writeFile(path, (await readFile(path)).fill(0, from, to));

describe("after the loss of files, a node", () => {
  let founder: TestNode;
  let worker: TestNode;
  beforeAll(async () => {
    [founder, worker] = await Promise.all([createNode("cp"), createNode("w")]);
    await bootstrap(founder);
    expect((await joinCluster(worker, await token(founder, { name: "w", worker: true }))).json.error).toBe("");
  });
  afterAll(() => Promise.all([founder, worker].map((node) => node[Symbol.asyncDispose]())));

  test.each([
    ["damaged", (path: string) => zero(path, 0, 8_192)],
    ["damaged", (path: string) => zero(path, 8_192)],
    ["empty", (path: string) => truncate(path)],
    ["missing", (path: string) => rm(path)],
  ])("rebuilds a node.db that is %s (%#)", async (state, damage) => {
    for (const node of [founder, worker]) {
      await whileStopped(node, () => damage(node.paths.nodeDb));
      expect(await problemsOf(node)).toContain(`${node.paths.nodeDb} was ${state}, and k8sd has rebuilt it`);
    }
    expect(await membersOf(founder)).toEqual({ cp: "active", w: "active" });
    expect(await readdir(founder.paths.state)).toContainEqual(expect.stringMatching(/^node\.db\.damaged-\w+$/));
  });

  test("gets its keys, its CAs and its arguments back", async () => {
    const { paths } = founder;
    const pki = pkiFiles(paths);
    const files = [paths.nodeKey, paths.sealKey, paths.clusterSecrets, paths.serverCert, paths.clusterKey];
    files.push(pki.ca.key, pki.etcdCa.crt, pki.serviceAccountKey, join(paths.args, "k8s-datastore"));
    const read = () => Promise.all(files.map((path) => readFile(path, "latin1")));
    const before = await read();
    for (const damage of [rm, (path: string) => zero(path, 0)]) {
      await whileStopped(founder, () => Promise.all(files.map((path) => damage(path))));
      expect(await read()).toEqual(before);
    }
    await whileStopped(founder, () => Promise.all(files.map((path) => truncate(path, 30))));
    expect(await read()).toEqual(before);
  });

  test("issues no join token from a datastore without the cluster's record, and keeps its members", async () => {
    const args = parseArgs(await readFile(join(founder.paths.args, "k8s-datastore"), "utf8"));
    const datastore = { engine: "sqlite", endpoints: [args.get("--listen-client-urls")] };
    await using store = await connectDatastore({ paths: founder.paths, datastore } as unknown as NodeSpec);
    const options = { signal: AbortSignal.timeout(240_000) };
    // The datastore restarts after the repair of its arguments.
    const [record] = (await vi.waitFor(() => store.range({ key: clusterKey }, options), { timeout: 120_000 })).kvs;
    await whileStopped(founder, () => store.txn({ success: [{ op: "delete", range: { key: clusterKey } }] }, options));
    const lost = `the datastore at ${founder.paths.datastore} has no record of this cluster`;
    await expect.poll(() => problemsOf(founder)).toContain(lost);
    expect((await founder.call("POST", "/1.0/k8sd/cluster/tokens", { worker: true })).json.error).toContain(lost);
    const { json } = await founder.call("GET", "/1.0/k8sd/status");
    expect(json.metadata).toMatchObject({ status: { nodes: [{ name: "cp" }, { name: "w" }] } });

    await store.txn({ success: [{ op: "put", key: clusterKey, value: record?.value ?? "" }] }, options);
    await expect.poll(() => problemsOf(founder)).not.toContain(lost);
  });

  test("leaves with a rebuilt record, and is not revived by the next loss", async () => {
    const { paths } = worker;
    expect((await worker.call("POST", "/1.0/k8sd/cluster/leave", { force: true })).json.error).toBe("");
    expect(await worker.leftovers()).toEqual([]);
    await whileStopped(worker, () => zero(paths.nodeDb, 0, 8_192));
    expect(await problemsOf(worker)).toBe("Database is not yet initialized");
    expect(await readdir(paths.spare)).toEqual([]);
  });

  test("names a key whose copy is lost too, and makes no new one", async () => {
    const { nodeKey, sealKey, spare } = founder.paths;
    await whileStopped(founder, () =>
      Promise.all([nodeKey, sealKey, spare].map((path) => rm(path, { recursive: true }))),
    );
    expect(await problemsOf(founder)).toContain(`${spare}: ${nodeKey}, ${sealKey}.`);
    expect((await founder.call("POST", "/1.0/k8sd/cluster/tokens", { worker: true })).json.error).toContain(sealKey);
    expect((await readdir(founder.paths.state)).filter((name) => /^(node|seal)\.key/.test(name))).toEqual([]);
  });

  test("does not take itself for a new machine when the copy of its record is lost too", async () => {
    const { nodeDb, spare } = founder.paths;
    await whileStopped(founder, () => Promise.all([nodeDb, spare].map((path) => rm(path, { recursive: true }))));
    const { status, json } = await founder.call("GET", "/1.0/k8sd/node");
    expect([status, json.error]).toEqual([500, expect.stringContaining(`${nodeDb} and its copy`)]);
  });
});
