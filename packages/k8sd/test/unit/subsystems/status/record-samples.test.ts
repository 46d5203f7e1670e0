import { expect, test } from "vitest";
import { recordSamples, type SamplerDeps } from "../../../../src/subsystems/status/record-samples.ts";
import type { Measurement } from "../../../../src/subsystems/status/samples.ts";

const signal = new AbortController().signal;

async function measure(change: Partial<SamplerDeps>): Promise<Measurement | undefined> {
  const added: Measurement[] = [];
  const sampler = recordSamples({
    samples: { add: (measured) => void added.push(measured) },
    name: "n1",
    directory: "/",
    datastore: undefined,
    kube: undefined,
    members: () => [],
    liveness: () => undefined,
    ...change,
  });
  expect(await sampler.reconcile(signal)).toBe(60_000);
  return added[0];
}

test("measures what the node has", async () => {
  let revoked = 0;
  const lease = {
    id: 1n,
    ttlSeconds: 10,
    lost: signal,
    [Symbol.asyncDispose]: async () => {
      revoked += 1;
    },
  };
  const members = ["a", "b", "c", "d"].map((id) => ({ id, state: id === "d" ? "removed" : "active" }) as const);
  const states = { a: "alive", b: "dead", c: "left", d: "dead" } as const;
  const measured = await measure({
    datastore: async () => ({
      lease: async () => lease,
      range: async () => ({ revision: 1, kvs: [], count: 0, more: false }),
    }),
    members: () => members,
    liveness: () => new Map(Object.entries(states).map(([id, state]) => [id, { state }])),
  });
  const part = expect.toSatisfy((value: number) => value >= 0 && value <= 1);
  expect(measured).toEqual({
    commitMs: expect.any(Number),
    apiMs: undefined,
    memory: part,
    disk: part,
    unreachable: 2,
  });
  expect(revoked).toBe(1);
});

test("records the rest while datastore and API server do not answer", async () => {
  const refuse = async () => {
    throw new Error("no quorum");
  };
  const measured = await measure({ datastore: refuse, kube: refuse });
  expect(measured).toMatchObject({ commitMs: undefined, apiMs: undefined, memory: expect.any(Number) });
});
