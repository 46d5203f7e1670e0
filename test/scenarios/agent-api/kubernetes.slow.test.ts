import { describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, kubectl } from "../../expect-node.ts";
import { expectRemoved } from "../../expect-removed.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { enableAgentApi } from "./agent.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const web = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "web" },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: "web" } },
    template: {
      metadata: { labels: { app: "web" } },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [{ name: "web", image: webImage, imagePullPolicy: "IfNotPresent" }],
      },
    },
  },
};

describe.skipIf(reason !== undefined)("a cluster that is managed through the agent API", () => {
  test("is created, stops and starts its workloads, and leaves the machine as it was", async () => {
    await using host = await createNode({ staged: await stagedForTests() });
    const before = await host.snapshot();
    const { ask, becomes, version } = await enableAgentApi(host);
    const created = await ask("POST", JSON.stringify({ spec: { version } }));
    expect(created).toMatchObject({ status: { phase: "Provisioning" } });
    await becomes("Provisioned");
    await becomesReady(host);

    await host.tryRun(["k8s", "kubectl", "apply", "-f", "-"], { stdin: stringify(web) });
    const pods = async () => {
      const { items } = JSON.parse(await kubectl(host, "get", "pods", "-A", "-o", "json"));
      return items.filter(({ status }: { status: { phase: string } }) => status.phase === "Running").length;
    };
    await expect.poll(pods, { timeout: 120_000, interval: 500 }).toBe(2);
    expect(await ask("PATCH", '{"spec":{"disableWorkloads":true}}')).toMatchObject({ status: { unschedulable: true } });
    await expect.poll(pods, { timeout: 120_000, interval: 500 }).toBe(0);

    const files = async () =>
      (
        await host.run(
          "sh",
          "-c",
          "find /etc/kubernetes /etc/cni /etc/containerd /etc/sysctl.d -type f | sort | xargs sha256sum",
        )
      ).stdout;
    const installed = await files();
    expect(await ask("POST", JSON.stringify({ spec: { version } }))).not.toHaveProperty("spec");
    await host.cutPower();
    await host.boot();
    await becomesReady(host);
    expect(await files()).toBe(installed);
    expect(await pods()).toBe(0);
    await ask("PATCH", '{"spec":{"disableWorkloads":false}}');
    await expect.poll(pods, { timeout: 120_000, interval: 500 }).toBe(2);

    await ask("DELETE");
    await becomes("Deleted");
    // Those of this test, and kubectl's cache.
    await host.run("rm", "-r", "/root/agent.pem", "/root/.kube");
    await expectRemoved(host, { before });
  });
});
