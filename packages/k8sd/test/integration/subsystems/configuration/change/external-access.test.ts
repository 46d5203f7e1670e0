import { copyFile, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import type { GetClusterConfigResponse } from "@k8sd/api-types";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { makeTestPki, type TestPki } from "../../../../../../datastore/test/support/certificates.ts";
import {
  type EngineProcess,
  startEngine,
  temporaryFolder,
} from "../../../../../../datastore/test/support/engine-process.ts";
import { pkiFiles } from "../../../../../src/core/components/certificates.ts";
import { readNodeDb } from "../../../../../src/core/node-db/node-db.ts";
import { createNode, freePort, joinCluster, type TestNode, token } from "../../membership/join/nodes.ts";

const path = "/1.0/k8sd/cluster/config";
const within = { timeout: 120_000, interval: 200 };

describe("PUT cluster/config with certificates for an external etcd", () => {
  const stack = new AsyncDisposableStack();
  let folder: string;
  let url: string;
  let engine: EngineProcess;
  let nodes: readonly [TestNode, TestNode];
  /** Certificates of two CAs. */
  let pkis: { readonly first: TestPki; readonly other: TestPki };

  /** Starts an etcd that k8sd does not manage, with the certificates in this folder. */
  async function serve({ files }: TestPki): Promise<void> {
    await engine?.kill("SIGTERM");
    for (const [name, file] of Object.entries(files)) await copyFile(file, join(folder, name));
    const tls = ["ca", "cert", "key"].map((name) => join(folder, name));
    engine = await startEngine([
      ...["--data-dir", join(folder, "data"), "--listen-client-urls", url, "--client-cert-auth"],
      ...["--trusted-ca-file", tls[0] ?? "", "--cert-file", tls[1] ?? "", "--key-file", tls[2] ?? ""],
    ]);
  }

  const accessOf = ({ client }: TestPki) => ({
    "ca-crt": client.ca.toString(),
    "client-crt": client.cert.toString(),
    "client-key": client.key.toString(),
  });

  beforeAll(async () => {
    folder = stack.use(await temporaryFolder()).path;
    pkis = { first: makeTestPki(join(folder, "first"), ["second"]), other: makeTestPki(join(folder, "other")) };
    url = `https://127.0.0.1:${await freePort()}`;
    stack.defer(() => engine[Symbol.asyncDispose]());
    await serve(pkis.first);
    const [c1, c2] = [stack.use(await createNode("c1")), stack.use(await createNode("c2"))];
    const { "ca-crt": ca, "client-crt": crt, "client-key": key } = accessOf(pkis.first);
    const config = {
      "disable-system-tuning": true,
      "datastore-type": "external",
      "datastore-servers": [url],
      "datastore-ca-crt": ca,
      "datastore-client-crt": crt,
      "datastore-client-key": key,
    };
    const answer = await c1.call("POST", "/1.0/k8sd/cluster", { name: "c1", address: c1.address, config });
    expect(answer.json.error).toBe("");
    expect((await joinCluster(c2, await token(c1, { name: "c2" }))).json.error).toBe("");
    nodes = [c1, c2];
  });
  afterAll(() => stack.disposeAsync());

  const put = async (datastore: object) => (await nodes[0].call("PUT", path, { datastore })).json.error;
  const get = async (node: TestNode) =>
    ((await node.call("GET", path)).json.metadata as GetClusterConfigResponse | null)?.datastore;
  const files = ({ paths }: TestNode) => {
    const { etcdCa, etcdClient } = pkiFiles(paths);
    return Promise.all([etcdCa.crt, etcdClient.crt, etcdClient.key].map((file) => readFile(file, "utf8")));
  };

  test("writes them on every control plane, and GET returns them", async () => {
    const [cert, key] = await Promise.all(
      ["crt", "key"].map((end) => readFile(join(folder, `first/second.${end}`), "utf8")),
    );
    const datastore = { "client-crt": cert, "client-key": key };
    const preview = await nodes[0].call("PUT", path, { datastore, "dry-run": true });
    expect(preview.json.metadata).toMatchObject({
      changes: [
        { key: "datastore.client-crt", new: cert },
        { key: "datastore.client-key", new: "(not shown)" },
      ],
    });
    expect(JSON.stringify(preview.json)).not.toContain("PRIVATE KEY");
    expect(await put(datastore)).toBe("");
    const wanted = { ...accessOf(pkis.first), "client-crt": cert, "client-key": key };
    expect(await get(nodes[0])).toEqual({ type: "external", servers: [url], ...wanted });
    for (const node of nodes) {
      await vi.waitFor(async () => expect(await files(node)).toEqual(Object.values(wanted)), within);
      expect((await stat(pkiFiles(node.paths).etcdClient.key)).mode & 0o777).toBe(0o600);
    }
  });

  test("stores them sealed", async () => {
    await using datastore = createEtcdClient({ endpoints: [url], tls: pkis.first.client });
    const { kvs } = await datastore.range({ prefix: "k8sd/" });
    const stored = kvs.map(({ value }) => Buffer.from(value).toString()).join("\n");
    using db = readNodeDb(nodes[0].paths.nodeDb);
    const journal = JSON.stringify(db.prepare("SELECT * FROM operation").all());
    expect(stored).toContain("external-access");
    expect(journal).toContain("external-access");
    for (const text of [stored, journal]) expect(text).not.toContain("PRIVATE KEY");
  });

  test("rejects certificates that the datastore does not accept, and changes nothing", async () => {
    const before = [await get(nodes[0]), await files(nodes[0])];
    const { "client-crt": crt, "client-key": key } = accessOf(pkis.other);
    expect(await put({ "client-crt": crt, "client-key": key })).toContain("prevented update of datastore certificates");
    expect(await put({ "client-crt": crt })).toContain("it is not the key of the certificate in datastore-client-crt");
    expect(await put({ "ca-crt": "nonsense" })).toContain("datastore-ca-crt");
    expect([await get(nodes[0]), await files(nodes[0])]).toEqual(before);
  });

  test("restores access after the datastore stopped accepting the old ones", async () => {
    await serve(pkis.other);
    const wanted = accessOf(pkis.other);
    expect(await put({ type: "external", servers: [url], ...wanted })).toBe("");
    for (const node of nodes) {
      await vi.waitFor(async () => expect(await files(node)).toEqual(Object.values(wanted)), within);
      await vi.waitFor(async () => expect(await get(node)).toMatchObject(wanted), within);
    }
  });
});
