import { describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { callDaemon, createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { eventsOf, placesOf, startWorkloads } from "./workloads.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const slowly = { interval: 2_000, timeout: 180_000 };
const unreachable = { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute" };

describe.skipIf(reason !== undefined)("failover in a new cluster", () => {
  test("moves nothing while only k8sd is down, and the Pods without state after a power cut", async () => {
    const staged = await stagedForTests();
    await using network = await createNodeNetwork(staged);
    await using founder = await createNode({ staged, network, name: "n1" });
    await using worker = await createNode({ staged, network, name: "w1" });
    await bootstrap(founder, "cluster-config: { network: { enabled: true }, metrics-server: { enabled: false } }");
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await becomesReady(worker);
    await startWorkloads(founder, [
      { kind: "Deployment", name: "web", prefers: "w1" },
      {
        kind: "Deployment",
        name: "patient",
        prefers: "w1",
        podSpec: { tolerations: [{ ...unreachable, tolerationSeconds: 900 }] },
      },
      { kind: "StatefulSet", name: "db", prefers: "w1" },
    ]);
    const atFirst = { web: "ready on w1", patient: "ready on w1", db: "ready on w1" };
    expect(await placesOf(founder)).toEqual(atFirst);

    const meshSays = async () => JSON.stringify((await callDaemon(founder, "GET", "/1.0/k8sd/mesh")).metadata);
    await worker.run("systemctl", "kill", "--signal=STOP", "--kill-whom=main", "k8sd");
    await expect.poll(meshSays, slowly).toContain('"dead"');
    await worker.run("sleep", "5");
    expect([await placesOf(founder), await eventsOf(founder, "w1")]).toEqual([atFirst, []]);
    await worker.run("systemctl", "kill", "--signal=CONT", "--kill-whom=main", "k8sd");
    await expect.poll(meshSays, slowly).not.toContain('"dead"');

    await worker.cutPower();
    await expect
      .poll(() => placesOf(founder), slowly)
      .toEqual({ web: "ready on n1", patient: "unready on w1", db: "unready on w1" });
    expect(
      await kubectl(
        founder,
        "get",
        "endpointslices",
        "-l",
        "kubernetes.io/service-name=db",
        "-o",
        "jsonpath={..ready}",
      ),
    ).toBe("false");
    expect(await eventsOf(founder, "w1")).toEqual(
      expect.arrayContaining(["NodeDead", "PodsWithdrawn", "PodsReplaced"]),
    );
    expect((await k8s(founder, ["audit"])).stdout).toMatch(/failover\.replace-pods.*default\/web-/);
    expect(await statusText(founder)).toMatch(/w1 is dead: neither its k8sd nor its machine responds to n1/);

    await worker.boot();
    await waitForDaemon(worker);
    await expect.poll(() => placesOf(founder), slowly).toEqual({ ...atFirst, web: "ready on n1" });
    await expect.poll(() => statusText(founder), slowly).not.toContain("is dead");
  });
});
