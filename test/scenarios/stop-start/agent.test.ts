import { describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, statusText } from "../../expect-node.ts";
import { createFaultPoints, faultEnvironment } from "../../faults/points.ts";
import { hit, interrupted } from "../../faults/victim.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { activeServices } from "./services.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("k8s stop", () => {
  test("finishes after a power cut, refuses other operations, and lasts until k8s start", async () => {
    const staged = await stagedForTests();
    await using host = await createNode({ staged, flags: ["--agent-only"], env: faultEnvironment });
    await bootstrap(host);
    const points = createFaultPoints(host);
    const fault = async () => {
      await points.clear();
      await hit(host, "the power");
    };
    await interrupted({ host, points, step: 1, moment: "before-run", run: () => k8s(host, ["stop"]), fault });

    expect(await activeServices(host)).toEqual([]);
    expect(await statusText(host)).toMatch(/^cluster status: +not ready\n.*run 'k8s start'/s);
    for (const command of [
      ["get-join-token", "n2"],
      ["datastore", "migrate", "--to", "etcd"],
    ]) {
      expect((await k8s(host, command)).stderr).toMatch(/this node is stopped.*'k8s start'/s);
    }
    expect(await k8s(host, ["stop"])).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^Stopped/) });

    for (const _time of [1, 2]) expect(await k8s(host, ["start"])).toMatchObject({ exitCode: 0 });
    await becomesReady(host);
    expect(await k8s(host, ["get-join-token", "n2"])).toMatchObject({ exitCode: 0 });
    expect((await k8s(host, ["audit"])).stdout).toMatch(/node\.stop/);

    // As a release without these commands does after a rollback.
    await host.run("sh", "-ec", "k8s stop; systemctl start k8s-k8s-datastore; systemctl restart k8sd");
    await becomesReady(host);
  });
});
