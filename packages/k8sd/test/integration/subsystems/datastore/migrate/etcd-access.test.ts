import { X509Certificate } from "node:crypto";
import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { pkiFiles } from "../../../../../src/core/components/certificates.ts";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { completeNodePki } from "../../../../../src/core/node/pki.ts";
import { createSeal } from "../../../../../src/core/secrets/seal.ts";
import { sealDatabaseUrl } from "../../../../../src/subsystems/datastore/migrate/database-url.ts";
import { withEngine, withExternalEtcd } from "../../../../../src/subsystems/datastore/migrate/engines.ts";
import {
  dropEtcdAccess,
  keepEtcdAccess,
  makeEngineCertificates,
  restoreExternalCa,
} from "../../../../../src/subsystems/datastore/migrate/etcd-access.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";

const now = new Date("2026-11-21T12:00:00Z");
const seal = createSeal(Buffer.alloc(32, 7));
const start = aBootstrapInput({ kubernetes: false });
const access = {
  "datastore-ca-crt": "their authority",
  "datastore-client-crt": "crt",
  "datastore-client-key": "hidden-word",
};

/** A node that was bootstrapped with an external etcd. */
async function aNode() {
  const root = await mkdtemp(join(tmpdir(), "k8sd-etcd-access-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const paths = createPaths({ root, snap: join(root, "snap"), snapCommon: join(root, "common") });
  for (const path of [paths.clusterSecrets, paths.datastoreClientCert, pkiFiles(paths).etcdCa.crt]) {
    await mkdir(dirname(path), { recursive: true });
  }
  const external = withExternalEtcd({ servers: ["https://192.0.2.1:2379"], access: {} }, start);
  const input = { ...external, spec: { ...external.spec, paths } };
  const pki = completeNodePki(input, {}, now);
  const own = { certificate: pki.pairs.server?.certificate ?? "", key: pki.pairs.server?.key ?? "" };
  await writeFile(paths.clusterSecrets, seal.seal(JSON.stringify(pki.cluster), "cluster-secrets"));
  const deps = { paths, seal: async () => seal, nodeKey: { certificate: () => own }, now: () => now.getTime() };
  const secrets = async () =>
    JSON.parse(seal.open(await readFile(paths.clusterSecrets, "utf8"), "cluster-secrets")) as Record<string, string>;
  await keepEtcdAccess(access, deps);
  return { paths, files: pkiFiles(paths), input, deps, secrets };
}

const authority = (path: string) => readFile(path, "utf8");

test("certificates for an external etcd are written like in a bootstrap, and encrypted for joining control planes", async () => {
  const { files, secrets } = await aNode();
  expect(await authority(files.etcdCa.crt)).toBe("their authority");
  expect(await readFile(files.etcdClient.key, "utf8")).toBe("hidden-word");
  expect((await stat(files.etcdClient.key)).mode & 0o777).toBe(0o600);
  expect(await secrets()).toMatchObject(access);
});

test("a cluster without a managed datastore gets a CA for it, which stays the same when the step is repeated", async () => {
  const { files, paths, input, deps, secrets } = await aNode();
  const after = withEngine(input, "etcd");
  await makeEngineCertificates(after, deps);
  const { "etcd-ca-crt": ours = "", "etcd-ca-key": key } = await secrets();
  expect(key).toBeDefined();
  expect(await authority(files.etcdCa.crt)).toBe(`their authority\n${ours}`);
  await restoreExternalCa(deps);
  expect(await authority(files.etcdCa.crt)).toBe("their authority");

  await makeEngineCertificates(after, deps);
  await dropEtcdAccess(deps);
  await dropEtcdAccess(deps);
  expect(await authority(files.etcdCa.crt)).toBe(ours);
  const ca = new X509Certificate(ours);
  for (const path of [
    files.etcdServer.crt,
    files.etcdPeer.crt,
    files.apiserverEtcdClient.crt,
    paths.datastoreClientCert,
  ]) {
    expect([path, new X509Certificate(await readFile(path)).verify(ca.publicKey)]).toEqual([path, true]);
  }
  await expect(stat(files.etcdClient.key)).rejects.toThrow("ENOENT");
  expect(Object.keys(await secrets()).filter((name) => name.startsWith("datastore-"))).toEqual([]);
});

test("after migrations between databases, the secrets contain the URL of the current database", async () => {
  const { paths, input, deps, secrets } = await aNode();
  const external = async () =>
    Object.fromEntries(Object.entries(await secrets()).filter(([name]) => name.startsWith("datastore-")));
  await sealDatabaseUrl(paths, "postgres://first", seal);
  await keepEtcdAccess(access, deps);
  expect(await external()).toEqual(access);
  await makeEngineCertificates(withEngine(input, "postgres", "postgres://second"), deps);
  expect(await external()).toEqual(access);
  for (const _again of [1, 2]) {
    await dropEtcdAccess(deps);
    await sealDatabaseUrl(paths, "postgres://second", seal);
  }
  expect(await external()).toEqual({ "datastore-url": "postgres://second" });
});
