import { readFile } from "node:fs/promises";
import type { ClusterStatus } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { loadNodeKey } from "../../../../src/core/node/key.ts";
import { readFacts } from "../../../../src/core/pki/certificate-facts.ts";
import { changeClusterSecrets, readClusterSecrets } from "../../../../src/core/secrets/cluster-secrets.ts";
import { createSealFile } from "../../../../src/core/secrets/seal.ts";
import { call } from "../../core/http/fixtures.ts";
import { bootstrap, createNode, joinCluster, type TestNode, token } from "../membership/join/nodes.ts";

/** Long enough for a busy machine. */
const lifetimeMs = 40_000;
let founder: TestNode;
let worker: TestNode;
beforeAll(async () => {
  founder = await createNode("n1", undefined, lifetimeMs);
  await bootstrap(founder);
  worker = await createNode("w1", undefined, lifetimeMs);
  expect((await joinCluster(worker, await token(founder, { name: "", worker: true, ttl: 0 }))).json.error).toBe("");
});
afterAll(async () => {
  await worker?.[Symbol.asyncDispose]();
  await founder?.[Symbol.asyncDispose]();
});

const endOf = async (path: string): Promise<number> => readFacts(await readFile(path, "utf8"), path).notAfter.getTime();

describe("a cluster whose certificates live for seconds", () => {
  test("renews them on every node, and its datastore and API stay available", async () => {
    const files = [founder.paths.datastoreClientCert, `${worker.paths.pki}/kubelet.crt`];
    const ends = files.map(() => new Set<number>());
    const failures: string[] = [];
    const until = Date.now() + 5 * lifetimeMs;
    while (Date.now() < until && ends.some((seen) => seen.size < 4)) {
      for (const [index, file] of files.entries()) ends[index]?.add(await endOf(file));
      // Reads the datastore.
      const { status, json } = await founder.call("GET", "/1.0/k8sd/cluster/config");
      if (status !== 200) failures.push(json.error);
    }
    expect(failures).toEqual([]);
    for (const seen of ends) expect(seen.size).toBeGreaterThanOrEqual(4);
  });

  test("renews a worker's certificates except those of a CA whose key the cluster does not have", async () => {
    const { paths } = founder;
    const seal = await createSealFile(paths.sealKey)();
    const { "client-ca-key": key } = await readClusterSecrets(paths, seal);
    await changeClusterSecrets(paths, seal, (known) => ({ ...known, "client-ca-key": "" }));
    const conditions = async () => {
      const { metadata } = (await worker.call("GET", "/1.0/k8sd/status")).json;
      return (metadata as { status: ClusterStatus }).status.conditions ?? [];
    };
    const reason = async () => (await conditions()).find(({ name }) => name === "CertificatesRenewed")?.reason;
    await expect.poll(reason, { timeout: 4 * lifetimeMs }).toBe("External");
    const end = await endOf(`${worker.paths.pki}/kubelet.crt`);
    await expect.poll(() => endOf(`${worker.paths.pki}/kubelet.crt`), { timeout: 4 * lifetimeMs }).toBeGreaterThan(end);
    await changeClusterSecrets(paths, seal, (known) => ({ ...known, "client-ca-key": key }));
    await expect.poll(reason, { timeout: 90_000 }).toBeUndefined();
  });

  test("comes back after all nodes were off past the end of their certificates", async () => {
    await Promise.all([worker.stop(), founder.stop()]);
    const expired = await endOf(`${worker.paths.pki}/kubelet.crt`);
    await expect.poll(() => Date.now(), { timeout: 2 * lifetimeMs }).toBeGreaterThan(expired);
    await Promise.all([worker.start(), founder.start()]);
    await expect.poll(() => endOf(`${worker.paths.pki}/kubelet.crt`)).toBeGreaterThan(expired);
    const configError = async () => (await founder.call("GET", "/1.0/k8sd/cluster/config")).json.error;
    await expect.poll(configError).toBe("");
  });

  test("signs for workers only, and only their own names", async () => {
    const ask = async (node: TestNode, requests: Record<string, string>) => {
      const pair = (await loadNodeKey(node.paths.nodeKey)).certificate(node.name);
      const client = { cert: pair.certificate, key: pair.key };
      return call(founder.address, "POST", "/1.0/k8sd/members/certificates", { client, body: { requests } });
    };
    expect((await ask(founder, {})).json).toMatchObject({
      error_code: 403,
      error: "cannot renew certificates: the caller is not a worker of this cluster",
    });
    expect((await ask(worker, { apiserver: "" })).json.error_code).toBe(400);
    expect((await ask(worker, { server: "" })).json.error).toContain('cannot sign a certificate "server" for w1');
  });
});
