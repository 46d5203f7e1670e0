import { readFile } from "node:fs/promises";
import { endpoints } from "@k8sd/api-types";
import { exists } from "@k8sd/lib/read-file.ts";
import { expect, test, vi } from "vitest";
import { createLedgerStore } from "../../../../../src/core/ledger/store.ts";
import { keysWrite, onlyNewest, readKeys, withNewKey } from "../../../../../src/core/secrets/encryption-keys.ts";
import { createSeal } from "../../../../../src/core/secrets/seal.ts";
import { asRoot, signal } from "../../membership/join/clients.ts";
import { datastoreOf } from "../../membership/join/datastore-of.ts";
import { bootstrap, createNode } from "../../membership/join/nodes.ts";

vi.mock("../../../../../src/subsystems/backup/worker-argv.ts", async (original) => ({
  ...(await original<object>()),
  ...(await import("../../../../support/snapshot-worker.ts")).snapshotWorkerFromSources,
}));

test("a snapshot brings back the Secrets and their key after the last node has left", async () => {
  await using node = await createNode("n1");
  const { name, address, paths } = node;
  const call = <T>({ method, path }: { method: string; path: string }, body?: object) =>
    asRoot<T>(node, method, path, body);
  const seal = async () => createSeal(await readFile(paths.sealKey));
  await bootstrap(node);
  const keys = onlyNewest(withNewKey(undefined, await seal(), 0));
  const secret = { key: "/registry/secrets/default/a", value: "encrypted" };
  {
    await using datastore = await datastoreOf(node);
    await createLedgerStore(datastore).write([keysWrite(keys, await seal()), secret], signal());
  }
  const { key } = await call<{ key: string }>(endpoints.createSnapshotKey, { replace: true });
  const { path } = await call<{ path: string }>(endpoints.saveSnapshot, {});

  await call(endpoints.leave, { force: true });
  expect(await exists(paths.sealKey)).toBe(false);
  await call(endpoints.restoreSnapshot, { path, key, name, address });

  await using datastore = await datastoreOf(node);
  const store = createLedgerStore(datastore);
  expect((await readKeys(store, await seal(), signal()))?.value).toEqual(keys);
  expect((await store.read(secret.key, signal()))?.value).toBe(secret.value);
});
