import { setTimeout as delay } from "node:timers/promises";
import { type MethodDefinition, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { describe, test } from "vitest";
import { createEtcdClient } from "../../../src/client/client.ts";
import { RangeResponse, StatusResponse, TxnResponse } from "../../../src/gen/etcd.ts";

/** Longer than the client's default timeout. */
const stallMs = 6_500;
const put = { success: [{ op: "put", key: "a", value: "1" }] } as const;
const timedOut = { code: status.UNAVAILABLE, details: "etcdserver: request timed out" };

const method = (path: string): MethodDefinition<Buffer, Uint8Array> => ({
  path: `/etcdserverpb.${path}`,
  requestStream: false,
  responseStream: false,
  requestSerialize: (bytes) => bytes,
  requestDeserialize: (bytes) => bytes,
  responseSerialize: (bytes) => Buffer.from(bytes),
  responseDeserialize: (bytes) => bytes,
});

type Respond = (error: object | null, value?: Uint8Array) => void;

/** A datastore whose first request takes the time of a stall. Like etcd, it may then end it with an error. */
async function stalling({ leader = 1n, error = null as object | null } = {}) {
  const server = new Server();
  let requests = 0;
  const respondWith = (bytes: Uint8Array) => async (_call: unknown, respond: Respond) => {
    if (++requests > 1) return respond(null, bytes);
    if (leader === 0n) return;
    await delay(stallMs);
    respond(error, bytes);
  };
  const state = StatusResponse.encode({ ...StatusResponse.decode(Buffer.of()), leader }).finish();
  server.addService(
    { range: method("KV/Range"), txn: method("KV/Txn"), status: method("Maintenance/Status") },
    {
      range: respondWith(RangeResponse.encode({ header: undefined, kvs: [], more: false, count: 7 }).finish()),
      txn: respondWith(TxnResponse.encode({ header: undefined, succeeded: true, responses: [] }).finish()),
      status: (_call: unknown, respond: Respond) => respond(null, state),
    },
  );
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (failure, bound) =>
      failure ? reject(failure) : resolve(bound),
    );
  });
  const client = createEtcdClient({ endpoints: [`http://127.0.0.1:${port}`] });
  return {
    client,
    requests: () => requests,
    async [Symbol.asyncDispose]() {
      await client[Symbol.asyncDispose]();
      server.forceShutdown();
    },
  };
}

describe.concurrent("a client whose datastore stalls", () => {
  test("waits for a write, and sends it once", async ({ expect }) => {
    await using store = await stalling();
    expect(await store.client.txn(put)).toMatchObject({ succeeded: true });
    expect(store.requests()).toBe(1);
  });

  test("repeats a read that etcd has ended", async ({ expect }) => {
    await using store = await stalling({ error: timedOut });
    expect(await store.client.range({ key: "a" })).toMatchObject({ count: 7 });
  });

  test("does not repeat a write that etcd has ended, because it may be applied", async ({ expect }) => {
    await using store = await stalling({ error: timedOut });
    await expect(store.client.txn(put)).rejects.toThrow("request timed out");
    expect(store.requests()).toBe(1);
  });

  test("does not wait for a datastore without a leader", async ({ expect }) => {
    await using store = await stalling({ leader: 0n });
    await expect(store.client.range({ key: "a" })).rejects.toMatchObject({ kind: "timeout" });
  });

  test("keeps the caller's timeout and signal", async ({ expect }) => {
    await using first = await stalling();
    await expect(first.client.txn(put, { timeoutMs: 200 })).rejects.toMatchObject({ kind: "timeout" });
    await using second = await stalling();
    const signal = AbortSignal.timeout(200);
    await expect(second.client.txn(put, { signal })).rejects.toMatchObject({ kind: "cancelled" });
  });
});
