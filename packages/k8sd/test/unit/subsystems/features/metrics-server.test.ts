import { describe, expect, test } from "vitest";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { observeMetrics } from "../../../../src/subsystems/features/metrics-server/metrics-server.ts";
import { metricsServerObjects } from "../../../../src/subsystems/features/metrics-server/objects.ts";
import { fakeKube } from "./fake-kube.ts";

const signal = new AbortController().signal;

function container(annotations: Record<string, string>) {
  const config = applyDefaults({ ...emptyClusterConfig(), annotations });
  const deployment = metricsServerObjects({ config }).find(({ kind }) => kind === "Deployment");
  return (deployment as unknown as { spec: { template: { spec: { containers: [Record<string, unknown>] } } } }).spec
    .template.spec.containers[0];
}

describe("the metrics server", () => {
  test("checks the certificates of kubelets", () => {
    expect(container({}).args).not.toContain("--kubelet-insecure-tls");
  });

  test.each([
    [{}, "registry.k8s.io/metrics-server/metrics-server:v0.9.0", true],
    [{ "image-repo": "example.com:5000/metrics" }, "example.com:5000/metrics:v0.9.0", false],
    [{ "image-tag": "v9" }, "registry.k8s.io/metrics-server/metrics-server:v9", false],
    [{ "image-repo": "example.com/metrics", "image-tag": "2" }, "example.com/metrics:2", false],
  ])("takes its image from the annotations %j", (annotations, image, readOnlyRootFilesystem) => {
    const named = Object.entries(annotations).map(([key, value]) => [`k8sd/v1alpha1/metrics-server/${key}`, value]);
    expect(container(Object.fromEntries(named))).toMatchObject({ image, securityContext: { readOnlyRootFilesystem } });
  });
});

describe("observeMetrics", () => {
  const available = { status: { conditions: [{ type: "Available", status: "True" }] } };
  const missing = { status: { conditions: [{ type: "Available", status: "False", message: "no endpoints" }] } };
  const server = {
    "deployments/metrics-server": { status: { replicas: 1, updatedReplicas: 1, availableReplicas: 1 } },
  };
  const api = "apiservices/v1beta1.metrics.k8s.io";

  test.each([
    ["no server", {}, "Deployment metrics-server does not exist yet"],
    ["no API", server, "it has no metrics yet, which takes up to a minute after its start"],
    ["an API without a server", { ...server, [api]: missing }, "its API is not available yet: no endpoints"],
    [
      "no metrics",
      { ...server, [api]: available },
      "it has no metrics yet, which takes up to a minute after its start",
    ],
  ])("tells of %s", async (_case, objects, reason) => {
    expect(await observeMetrics(fakeKube(objects), signal)).toEqual({ working: false, reason });
  });

  test("works when metrics of a node come back", async () => {
    const kube = fakeKube({ ...server, [api]: available, "nodes/n1": { usage: { cpu: "1" } } });
    expect(await observeMetrics(kube, signal)).toEqual({ working: true, message: "enabled" });
  });
});
