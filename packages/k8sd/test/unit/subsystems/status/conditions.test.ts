import { AppError } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import { expect, test } from "vitest";
import { observeConditions } from "../../../../src/subsystems/status/conditions.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const account = "/api/v1/namespaces/default/serviceaccounts/default";

test.each([
  ["not-found", { ok: false, reason: "NoServiceAccount" }],
  ["forbidden", { ok: true }],
  [undefined, { ok: true }],
] as const)("the API server is ready when Pods can be created: %s", async (kind, expected) => {
  const raw = async (path: string) => {
    if (path === account && kind !== undefined) throw new AppError(kind, "no");
    return "ok";
  };
  const conditions = await observeConditions(
    aBootstrapInput({ kubernetes: true }),
    {
      services: { statuses: async (names) => names.map(() => ({ state: "running" }) as never) },
      datastore: undefined,
      quorumRemedy: () => "",
      heardAt: () => 0,
      kube: async () => ({ raw, get: async () => ({}) }) as never,
      moving: () => undefined,
      bootId: async () => "this",
      now: () => 0,
    },
    AbortSignal.timeout(10_000),
  );
  expect(conditions.find(({ name }) => name === "APIServerReady")).toMatchObject(expected);
});

test.each([
  ["this", { ok: true }],
  ["", { ok: true }],
  ["earlier", { ok: false, reason: "EarlierBoot" }],
] as const)("the node is ready only by a report from this boot of the machine: %j", async (bootID, expected) => {
  const node = { status: { conditions: [{ type: "Ready", status: "True" }], nodeInfo: { bootID } } };
  const conditions = await observeConditions(
    aBootstrapInput({ kubernetes: true }),
    {
      services: { statuses: async () => [] },
      datastore: undefined,
      quorumRemedy: () => "",
      heardAt: () => 0,
      kube: async () => ({ raw: async () => "ok", get: async () => node }) as never,
      moving: () => undefined,
      bootId: async () => "this",
      now: () => 0,
    },
    AbortSignal.timeout(10_000),
  );
  expect(conditions.find(({ name }) => name === "NodeReady")).toMatchObject(expected);
});

test("services run also while the datastore has no quorum", async () => {
  const answersLater = async (names: readonly string[], signal: AbortSignal) => {
    await sleep(20, signal);
    return names.map(() => ({ state: "running" }) as never);
  };
  const conditions = await observeConditions(
    aBootstrapInput({ kubernetes: true }),
    {
      services: { statuses: answersLater },
      datastore: async () => ({ status: async () => ({ leader: 0n }) }) as never,
      quorumRemedy: () => "Start n2.",
      heardAt: () => 0,
      kube: async () =>
        ({ raw: (_path: string, { signal }: { signal: AbortSignal }) => sleep(60_000, signal) }) as never,
      moving: () => undefined,
      bootId: async () => "this",
      now: () => 0,
    },
    AbortSignal.timeout(10_000),
  );
  expect(conditions.map(({ name, ok }) => [name, ok])).toEqual([
    ["ServicesRunning", true],
    ["DatastoreAnswers", false],
    ["APIServerReady", false],
    ["NodeReady", false],
  ]);
});
