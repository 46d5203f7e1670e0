import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const soon = { timeout: 60_000, interval: 250 };

describe.skipIf(reason !== undefined)("k8s status --watch on two control planes and a worker", () => {
  let network: Network;
  let hosts: readonly Host[] = [];

  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    hosts = await Promise.all([1, 2, 3].map(() => createNode({ staged, network, flags: ["--agent-only"] })));
  });
  afterAll(async () => {
    for (const host of hosts) await host[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  /** @returns the lines so far */
  function watch(host: Host): () => string {
    const child = host.spawn(["k8s", "status", "--watch"]);
    onTestFinished(() => void child.kill());
    let text = "";
    child.stdout.setEncoding("utf8").on("data", (piece: string) => {
      text += piece;
    });
    return () => text;
  }

  test("shows a node that is off and the lost quorum on all others, until the node is back", async () => {
    const [n1, n2, w1] = hosts;
    if (n1 === undefined || n2 === undefined || w1 === undefined) throw new Error("a host is missing");
    const begun = await k8s(n1, ["bootstrap", "--name", "n1", "--file", "-"], { stdin: etcdConfig });
    expect(begun.exitCode, begun.stderr).toBe(0);
    await joins(n2, "n2", await joinToken(n1, "n2"));
    await joins(w1, "w1", await joinToken(n1, "w1", "--worker"));
    const [onControlPlane, onWorker] = [watch(n1), watch(w1)];
    for (const text of [onControlPlane, onWorker]) await expect.poll(text, soon).toMatch(/ (n1|w1): All is well\n/);

    await n2.cutPower();
    for (const text of [onControlPlane, onWorker]) {
      // The reason may come later, and is no line of its own.
      await expect.poll(text, soon).toMatch(/ failed n2: It does not answer/);
    }
    await expect.poll(onControlPlane, soon).toMatch(/ failed Datastore: it has no leader/);

    await n2.boot();
    await waitForDaemon(n2);
    for (const text of [onControlPlane, onWorker]) await expect.poll(text, soon).toMatch(/ solved n2\n/);
    await expect.poll(onControlPlane, soon).toMatch(/ solved Datastore\n/);
    await expect.poll(onControlPlane, soon).toMatch(/ n1: All is well\n.* n1: All is well\n/s);
  });

  test("names two nodes that do not reach each other, although others reach both", async () => {
    const [n1, n2, w1] = hosts;
    if (n1 === undefined || n2 === undefined || w1 === undefined) throw new Error("a host is missing");
    const text = watch(n1);
    await expect.poll(text, soon).toMatch(/ n1: All is well\n/);
    await n2.partitionFrom(w1);
    await expect
      .poll(text, soon)
      .toMatch(/ warning n2: It does not reach w1: no connection \(TCP\)\. Open TCP port 6401 /);
    await n2.heal();
    await expect.poll(text, soon).toMatch(/ solved n2\n/);
  });
});
