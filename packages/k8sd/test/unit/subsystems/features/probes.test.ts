import { expect, test } from "vitest";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import type { KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { allFeatures } from "../../../../src/subsystems/features/all-features.ts";
import { fakeKube } from "./fake-kube.ts";
import { signal } from "./fixtures.ts";

test("programs of features are not restarted on a machine that is too busy for a quick answer", async () => {
  const enabled = { enabled: true };
  const base = { ...emptyClusterConfig(), network: enabled, dns: enabled, ingress: enabled, gateway: enabled };
  const config = applyDefaults({ ...base, "load-balancer": enabled, "local-storage": enabled });
  const objects = allFeatures
    .filter((feature) => feature.enabled(config))
    .map(async (feature) => {
      const own = await feature.read?.(config, fakeKube({}) as KubeClient, signal);
      return feature.objects({ config, nodes: 1, readyNodes: 1, ...own });
    });
  const workloads = (await Promise.all(objects))
    .flat()
    .filter((each) => each.kind === "Deployment" || each.kind === "DaemonSet");
  expect(workloads.map(({ metadata }) => metadata?.name).toSorted()).toEqual([
    ...["ck-traefik", "controller", "coredns", "local-path-provisioner", "metrics-server", "speaker"],
  ]);
  for (const { metadata, spec } of workloads) {
    for (const { livenessProbe, readinessProbe } of spec?.template.spec?.containers ?? []) {
      const { periodSeconds = 10, failureThreshold = 3 } = livenessProbe ?? {};
      expect(periodSeconds * failureThreshold, metadata?.name).toBeGreaterThanOrEqual(120);
      expect(Math.min(livenessProbe?.timeoutSeconds ?? 1, readinessProbe?.timeoutSeconds ?? 1)).toBeGreaterThanOrEqual(
        5,
      );
    }
  }
});
