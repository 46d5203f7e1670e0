import { describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { becomesReady, k8s, kubectl } from "../../expect-node.ts";
import { expectRemoved } from "../../expect-removed.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";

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
    // The host has no images of the features.
    const config = "cluster-config: { dns: { enabled: false }, network: { enabled: true } }";
    const enabled = await host.tryRun(["k8s", "agent-api", "enable", "--file", "-"], { stdin: config });
    expect(enabled.exitCode, enabled.stderr).toBe(0);
    await host.writeFile("/root/agent.pem", (await k8s(host, ["agent-api", "credentials", "ann"])).stdout, 0o600);
    const ask = async (method: string, body = "", below = "") => {
      const identity = ["--cacert", "/root/agent.pem", "--cert", "/root/agent.pem"];
      const url = `https://${host.address}:9443/api/v1alpha1/cluster${below}`;
      const data = body === "" ? [] : ["--data-binary", body];
      return JSON.parse((await host.run("curl", "-sS", ...identity, "-X", method, ...data, url)).stdout);
    };
    const phase = async () => (await ask("GET")).status.phase;
    const becomes = (wanted: string) =>
      expect
        .poll(phase, { timeout: 400_000, interval: 500 })
        .toBe(wanted)
        .catch(async (cause: unknown) => {
          throw new Error(JSON.stringify(await ask("GET", "", "/tasks"), undefined, 1), { cause });
        });

    const version = /v\d+\.\d+\.\d+/.exec((await host.run("/snap/k8s/current/bin/kubelet", "--version")).stdout)?.[0];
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
