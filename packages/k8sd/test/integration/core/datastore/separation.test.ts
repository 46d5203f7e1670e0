import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type EtcdClientOptions, openChannel } from "@k8sd/datastore/client/channel.ts";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AlarmRequest, AlarmResponse, LeaseRevokeRequest, LeaseRevokeResponse } from "@k8sd/datastore/gen/etcd.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { makeTestPki, type TestPki } from "../../../../../datastore/test/support/certificates.ts";
import { startEngine, temporaryFolder } from "../../../../../datastore/test/support/engine-process.ts";
import { always } from "../../../../../datastore/test/support/writes.ts";

const cleanup = new AsyncDisposableStack();
let folder: string;
let pki: TestPki;

beforeAll(async () => {
  folder = cleanup.use(await temporaryFolder()).path;
  pki = makeTestPki(join(folder, "pki"), ["apiserver"]);
});
afterAll(() => cleanup.disposeAsync());

async function startLimited(): Promise<string> {
  const { ca, cert, key } = pki.files;
  const tls = ["--cert-file", cert, "--key-file", key, "--trusted-ca-file", ca, "--client-cert-auth"];
  const engine = await startEngine([
    ...["--data-dir", join(folder, "embedded"), ...tls, "--listen-client-urls", "https://127.0.0.1:0"],
    "--client-keys=apiserver=/registry/,compact_rev_key",
  ]);
  cleanup.use(engine);
  return engine.endpoint;
}

function optionsOf(endpoint: string, name: string): EtcdClientOptions {
  const pem = (ending: string) => readFileSync(join(folder, "pki", `${name}.${ending}`));
  return { endpoints: [endpoint], tls: { ca: readFileSync(pki.files.ca), cert: pem("crt"), key: pem("key") } };
}

const clientOf = (endpoint: string, name: string): Datastore => createEtcdClient(optionsOf(endpoint, name));

const put = (key: string) => always({ op: "put", key, value: "v" });
const denied = { kind: "forbidden", message: expect.stringContaining("etcdserver: permission denied") };

describe("a client that is limited to its own keys", () => {
  let admin: Datastore;
  let apiserver: Datastore;
  let revoke: (id: bigint) => Promise<unknown>;
  let alarm: (action: number) => Promise<AlarmResponse>;

  beforeAll(async () => {
    const endpoint = await startLimited();
    admin = cleanup.use(clientOf(endpoint, "client"));
    apiserver = cleanup.use(clientOf(endpoint, "apiserver"));
    await admin.txn(put("/k8sd/secret"));
    const channel = openChannel(optionsOf(endpoint, "apiserver"));
    cleanup.defer(() => channel.close());
    const path = "/etcdserverpb.Lease/LeaseRevoke";
    revoke = (id) => channel.unary("write to", path, LeaseRevokeRequest, LeaseRevokeResponse, { id });
    const maintenance = "/etcdserverpb.Maintenance/Alarm";
    alarm = (action) =>
      channel.unary("ask", maintenance, AlarmRequest, AlarmResponse, { action, memberId: 0n, alarm: 1 });
  });

  test("can use its keys in every way", async () => {
    const { revision } = await apiserver.txn(put("/registry/pods/a"));
    await apiserver.txn(put("compact_rev_key"));
    expect((await apiserver.range({ prefix: "/registry/" })).kvs).toHaveLength(1);
    expect((await apiserver.range({ from: "/registry/pods/a\0", end: "/registry/pods0" })).kvs).toHaveLength(0);
    await apiserver.compact(revision);
    expect((await apiserver.status()).revision).toBeGreaterThan(revision);
    for await (const batch of apiserver.watch(
      { prefix: "/registry/" },
      { from: revision, signal: new AbortController().signal },
    )) {
      expect(batch).toMatchObject({ kind: "events", events: [{ type: "put" }] });
      break;
    }
    const ending = new AbortController();
    const lease = await apiserver.lease(60, ending.signal);
    await apiserver.txn(always({ op: "put", key: "/registry/events/e", value: "v", lease: lease.id }));
    await lease[Symbol.asyncDispose]();
    expect((await apiserver.range({ key: "/registry/events/e" })).kvs).toHaveLength(0);
  });

  test.each([
    ["one key", { key: "/k8sd/secret" }],
    ["a prefix", { prefix: "/k8sd/" }],
    ["everything", { prefix: "" }],
    ["what begins before its own", { from: "/k8sd/", end: "/registry/z" }],
    ["what ends after its own", { from: "/registry/", end: "/registry1" }],
    ["a neighbour of its own", { key: "/registry" }],
  ])("cannot read %s", async (_what, range) => {
    await expect(apiserver.range(range)).rejects.toMatchObject(denied);
    await expect(apiserver.txn(always({ op: "range", range }))).rejects.toMatchObject(denied);
  });

  test("cannot write other keys, also in a transaction with its own", async () => {
    await expect(apiserver.txn(put("/k8sd/secret"))).rejects.toMatchObject(denied);
    const both = {
      ...always({ op: "put", key: "/registry/b", value: "v" }, { op: "delete", range: { prefix: "/k8sd/" } }),
    };
    await expect(apiserver.txn(both)).rejects.toMatchObject(denied);
    const nested = always({ op: "txn", txn: put("/k8sd/secret") });
    await expect(apiserver.txn(nested)).rejects.toMatchObject(denied);
    expect((await admin.range({ key: "/registry/b" })).kvs).toHaveLength(0);
    expect((await admin.range({ key: "/k8sd/secret" })).kvs[0]).toMatchObject({ version: 1 });
  });

  test("cannot learn values by comparisons", async () => {
    const guess = {
      compare: [{ key: "/k8sd/secret", target: "value", is: "=", to: "v" } as const],
      success: [],
      failure: [],
    };
    await expect(apiserver.txn(guess)).rejects.toMatchObject(denied);
  });

  test("cannot watch other keys", async () => {
    const watching = apiserver.watch({ prefix: "/k8sd/" }, { from: 0, signal: AbortSignal.timeout(240_000) });
    await expect(watching[Symbol.asyncIterator]().next()).rejects.toMatchObject(denied);
  });

  test("can list alarms, as 'etcdctl endpoint health' does, and cannot change them", async () => {
    expect((await alarm(0)).alarms).toEqual([]);
    await expect(alarm(1)).rejects.toMatchObject(denied);
    await expect(alarm(2)).rejects.toMatchObject(denied);
  });

  test("cannot delete other keys by revoking their lease", async () => {
    const lease = await admin.lease(60, new AbortController().signal);
    await admin.txn(always({ op: "put", key: "/k8sd/leased", value: "v", lease: lease.id }));
    await expect(revoke(lease.id)).rejects.toMatchObject(denied);
    expect((await admin.range({ key: "/k8sd/leased" })).kvs).toHaveLength(1);
  });
});
