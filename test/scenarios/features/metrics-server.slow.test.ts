import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { busyDeployment } from "./workloads.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

describe.skipIf(reason !== undefined)("metrics-server", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests({ images: ["metrics-server"] }) });
    await bootstrap(host, "cluster-config: { network: { enabled: true }, metrics-server: { enabled: true } }");
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  test("lets an autoscaler add Pods to a busy Deployment", async () => {
    await host.writeFile(
      "/tmp/objects.json",
      JSON.stringify({ apiVersion: "v1", kind: "List", items: busyDeployment }),
    );
    await kubectl(host, "apply", "-f", "/tmp/objects.json");
    const replicas = () => kubectl(host, "get", "deployment", "busy", "-o", "jsonpath={.spec.replicas}");
    await expect.poll(replicas, { timeout: 300_000, interval: 1_000 }).toBe("2");
    await kubectl(host, "delete", "-f", "/tmp/objects.json");
  });

  test("takes its API away when it is disabled, so that namespaces can be deleted", async () => {
    await kubectl(host, "create", "namespace", "short-lived");
    expect((await k8s(host, ["disable", "metrics-server"])).exitCode).toBe(0);
    await expect.poll(() => kubectl(host, "get", "apiservices", "-o", "name")).not.toContain("metrics.k8s.io");
    await kubectl(host, "delete", "namespace", "short-lived", "--timeout=60s");
  });
});
