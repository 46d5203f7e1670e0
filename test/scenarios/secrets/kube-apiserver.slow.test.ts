import { createHash } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { KubeClient } from "@k8sd/k8sd/core/kube/kube-client.ts";
import { encryptionConfig } from "@k8sd/k8sd/core/secrets/encryption-file.ts";
import { type EncryptionKeys, onlyNewest, withNewKey } from "@k8sd/k8sd/core/secrets/encryption-keys.ts";
import { createSeal } from "@k8sd/k8sd/core/secrets/seal.ts";
import { whyNotLoaded } from "@k8sd/k8sd/subsystems/secrets/api-server.ts";
import { countSecrets, rewriteSecrets } from "@k8sd/k8sd/subsystems/secrets/stored-secrets.ts";
import { expect, test } from "vitest";
import { startEngine, temporaryFolder } from "../../../packages/datastore/test/support/engine-process.ts";
import { startKubeApiserver } from "../datastore/kube-apiserver.ts";
import { canary } from "./canary.ts";

test("kube-apiserver reloads the keys, reports them, and rewrites a thousand Secrets while one changes", async () => {
  const signal = AbortSignal.timeout(400_000);
  await using folder = await temporaryFolder();
  const paths = {
    args: folder.path,
    snap: folder.path,
    snapCommon: folder.path,
    encryptionConfig: join(folder.path, "keys.yaml"),
  };
  const args = [
    `--encryption-provider-config=${paths.encryptionConfig}`,
    "--encryption-provider-config-automatic-reload",
  ];
  await writeFile(join(folder.path, "kube-apiserver"), args.join("\n"));
  const write = async (keys: EncryptionKeys): Promise<string> => {
    await writeFile(paths.encryptionConfig, encryptionConfig(keys));
    return createHash("sha256").update(encryptionConfig(keys)).digest("hex");
  };
  const keys = withNewKey(undefined, createSeal(new Uint8Array(32)), 0);
  const reading = await write(keys);

  const data = join(folder.path, "data");
  await using engine = await startEngine(["--data-dir", data, "--listen-client-urls", "http://127.0.0.1:0"]);
  await using datastore = createEtcdClient({ endpoints: [engine.endpoint] });
  await using server = await startKubeApiserver({ etcdServers: engine.endpoint, folder: folder.path, args });
  const { api } = server;
  const pathOf = (namespace: string, name = ""): string => `/api/v1/namespaces/${namespace}/secrets/${name}`;
  const kube = {
    raw: async (path: string) => (await Readable.from(api.lines(path, "text/plain", signal)).toArray()).join("\n"),
    patch: (_resource: unknown, ref: { namespace: string; name: string }, body: object) =>
      api.call("PATCH", pathOf(ref.namespace, ref.name), { body }),
  } as unknown as KubeClient;
  const reasonFor = (digest: string) =>
    whyNotLoaded(digest, { paths, kube: async () => kube, extraArgs: () => undefined }, signal);
  expect(await reasonFor(reading)).toBeUndefined();

  for (let count = 0; count < 1_000; count += 1) {
    const body = { metadata: { name: `s${count}` }, immutable: count % 3 === 1, stringData: { value: canary } };
    expect((await api.call("POST", pathOf(count % 2 === 0 ? "default" : "kube-system"), { body })).status).toBe(201);
  }
  const place = { datastore, prefix: "/registry/secrets/" };
  expect(await countSecrets(place, signal)).toEqual({ encrypted: 0, plain: 1_000 });
  const storedValue = async () => (await datastore.range({ key: `${place.prefix}default/s4` })).kvs[0]?.value ?? [];
  // The search in etcd's WAL relies on these bytes.
  expect(Buffer.from(await storedValue()).toString("latin1")).toContain("k8s\0\n\x0c\n\x02v1\x12\x06Secret");
  const before = await api.call<{ metadata: object }>("GET", pathOf("default", "s4"));

  const writing = await write(onlyNewest(keys));
  await expect.poll(() => reasonFor(writing), { timeout: 90_000, interval: 3_000 }).toBeUndefined();
  let isRewritten = false;
  const changing = (async () => {
    for (let count = 0; !isRewritten; count += 1) {
      await api.call("PATCH", pathOf("default", "s998"), { body: { stringData: { count: String(count) } } });
    }
  })();
  await rewriteSecrets(keys.newest.name, place, kube, signal).finally(() => {
    isRewritten = true;
  });
  await changing;
  expect(await countSecrets(place, signal)).toEqual({ encrypted: 1_000, plain: 0 });
  expect(Buffer.from(await storedValue()).includes(canary)).toBe(false);
  const metadata = { ...before.body.metadata, resourceVersion: expect.any(String) };
  expect((await api.call("GET", pathOf("default", "s4"))).body).toEqual({ ...before.body, metadata });
});
