import { AppError } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import { expect, test } from "vitest";
import { type ConditionDeps, observeConditions } from "../../../../src/subsystems/status/conditions.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const account = "/api/v1/namespaces/default/serviceaccounts/default";

async function observe(deps: Partial<ConditionDeps>) {
  const conditions = await observeConditions(
    aBootstrapInput({ kubernetes: true }),
    {
      services: async (_node, signal) => {
        await sleep(20, signal);
        return { running: { ok: true, reason: "AllRunning", message: "" }, stable: undefined };
      },
      datastore: async () => ({ status: async () => ({ leader: 1n }) }) as never,
      write: async () => {},
      quorumRemedy: () => "",
      heardAt: () => 0,
      kube: undefined,
      leases: undefined,
      moving: () => undefined,
      bootId: async () => "this",
      now: () => 0,
      ...deps,
    },
    AbortSignal.timeout(10_000),
  );
  return Object.fromEntries(conditions.map((condition) => [condition.name, condition]));
}

test.each([
  ["not-found", { ok: false, reason: "NoServiceAccount" }],
  ["forbidden", { ok: true }],
  [undefined, { ok: true }],
] as const)("the API server is ready when Pods can be created: %s", async (kind, expected) => {
  const raw = async (path: string) => {
    if (path === account && kind !== undefined) throw new AppError(kind, "no");
    return "ok";
  };
  const conditions = await observe({ kube: async () => ({ raw, get: async () => ({}) }) as never });
  expect(conditions.APIServerReady).toMatchObject(expected);
});

test.each([
  ["this", { ok: true }],
  ["", { ok: true }],
  ["earlier", { ok: false, reason: "EarlierBoot" }],
] as const)("the node is ready only by a report from this boot of the machine: %j", async (bootID, expected) => {
  const node = { status: { conditions: [{ type: "Ready", status: "True" }], nodeInfo: { bootID } } };
  const conditions = await observe({ kube: async () => ({ raw: async () => "ok", get: async () => node }) as never });
  expect(conditions.NodeReady).toMatchObject(expected);
});

test("a datastore that responds but refuses a write is not ready", async () => {
  const write = () => Promise.reject(new AppError("unavailable", "cannot write: read-only", { remedy: "Fix it." }));
  expect(await observe({ write })).toMatchObject({
    DatastoreAnswers: { ok: true },
    DatastoreWritable: { ok: false, message: "cannot write: read-only. Fix it." },
  });
});

test("nothing waits for a datastore without a quorum, and services run nevertheless", async () => {
  const hang = (signal: AbortSignal) => sleep(60_000, signal) as Promise<never>;
  const conditions = await observe({
    datastore: async () => ({ status: async () => ({ leader: 0n }) }) as never,
    write: hang,
    leases: hang,
    kube: async () => ({ raw: (_path: string, { signal }: { signal: AbortSignal }) => hang(signal) }) as never,
  });
  const ended = { ok: false, message: expect.stringContaining("no quorum") };
  expect(conditions).toMatchObject({
    ServicesRunning: { ok: true },
    DatastoreAnswers: { ok: false, reason: "NoQuorum" },
    DatastoreWritable: ended,
    APIServerReady: ended,
    NodeReady: { ok: false },
    LeasesRenewed: ended,
  });
});
