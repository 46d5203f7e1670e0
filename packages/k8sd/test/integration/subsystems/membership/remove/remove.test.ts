import { AppError } from "@k8sd/lib/app-error.ts";
import pino from "pino";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import type { Connections } from "../../../../../src/core/node/connections.ts";
import { createJournal } from "../../../../../src/core/node-db/journal.ts";
import { openNodeDb } from "../../../../../src/core/node-db/node-db.ts";
import { storedAsIs } from "../../../../../src/core/operations/plan.ts";
import { createRunner } from "../../../../../src/core/operations/runner.ts";
import { createCleanUpMember } from "../../../../../src/subsystems/membership/remove/clean-up-member.ts";
import { createRemoveExecutors } from "../../../../../src/subsystems/membership/remove/executors.ts";
import { removeOperation } from "../../../../../src/subsystems/membership/remove/plan.ts";
import { createRemove } from "../../../../../src/subsystems/membership/remove/remove.ts";
import { aBootstrapInput } from "../../../../support/bootstrap-input.ts";
import {
  aClaim,
  anOrder,
  type ControlPlane,
  createTestCluster,
  root,
  signal,
  type TestCluster,
} from "../tokens/support.ts";

let cluster: TestCluster;
let one: ControlPlane;
beforeAll(async () => {
  cluster = await createTestCluster();
  one = cluster.controlPlane();
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function aWorker(name: string): Promise<string> {
  const { secret } = await one.tokens.create(anOrder(), root, signal());
  const { member } = await one.admission.reserve(aClaim(secret, name), signal());
  await one.admission.begin(member.id, signal());
  return (await one.admission.commit(member.id, signal())).id;
}

/** Runs a removal on a control plane whose API server does not answer. */
function aControlPlane() {
  const down = () => Promise.reject(new AppError("unavailable", "cannot reach the Kubernetes API"));
  const kube = { get: vi.fn(down), patch: down, list: down, delete: vi.fn(down) };
  const connections = () =>
    ({ datastore: async () => one.datastore, kube: async () => kube }) as unknown as Connections;
  const self = () => ({ ...aBootstrapInput({ kubernetes: true }), nodeId: "founder" });
  const db = openNodeDb(":memory:");
  const runner = createRunner({ journal: createJournal(db, Date.now), log: pino({ level: "silent" }), now: Date.now });
  const cleanUp = createCleanUpMember({ self, connections, members: () => [], now: Date.now });
  runner.register(removeOperation, {
    input: storedAsIs(),
    executors: createRemoveExecutors({ connections, cleanUp, now: Date.now }),
  });
  const leave = () => Promise.reject(new Error("it is not this node"));
  const remove = createRemove({
    runner,
    connections,
    self,
    leave,
    release: leave,
    quorumRemedy: () => "",
    now: Date.now,
  });
  return { kube, remove, runner, [Symbol.asyncDispose]: () => runner.stop().then(() => void db.close()) };
}

test("a forced removal replaces one that waits for the API server, and revokes the node's access without it", async () => {
  const id = await aWorker("w1");
  await using at = aControlPlane();
  const gentle = at.remove({ name: "w1", force: false, timeoutMs: 60_000 }, { requestId: "gentle" });
  await vi.waitFor(() => expect(at.kube.get).toHaveBeenCalled(), { timeout: 120_000 });
  expect(await one.ledger.member(id, signal())).toMatchObject({ state: "leaving" });
  const forced = at.remove({ name: "W1", force: true, timeoutMs: 60_000 }, { requestId: "forced" });
  await forced.result;
  await expect(gentle.result).rejects.toThrow("it is removed by force now");
  expect(at.kube.delete).toHaveBeenCalled();
  expect(await one.ledger.member(id, signal())).toMatchObject({ state: "removed" });
});
