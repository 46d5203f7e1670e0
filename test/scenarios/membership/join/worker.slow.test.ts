import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../../expect-agreement.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import { createNetwork, type Network } from "../../../hosts/network.ts";
import type { Host } from "../../../hosts/types.ts";
import { createNode } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { joins, joinToken } from "./nodes.ts";
import { startPod } from "./pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("a worker in a cluster with SQLite", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;

  beforeAll(async () => {
    network = await createNetwork();
    const staged = await stagedForTests();
    [founder, worker] = await Promise.all([createNode({ staged, network }), createNode({ staged, network })]);
    await bootstrap(founder);
    await becomesReady(founder);
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=120s");
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  test("rejoins after a power failure", async () => {
    await worker.cutPower();
    await worker.boot();
    await expect.poll(async () => (await k8s(worker, ["local-node-status"])).exitCode, { timeout: 60_000 }).toBe(0);
    // The Node stays ready for a while after a failure, so only a new Pod proves that kubelet runs.
    await startPod(founder, "after", "w1");
    await expectAgreement([founder, worker]);
  });
});
