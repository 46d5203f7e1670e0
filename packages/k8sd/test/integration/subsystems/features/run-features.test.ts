import { createLogger } from "@k8sd/lib/log.ts";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { type ClusterConfig, clusterConfig } from "../../../../src/core/config/types.ts";
import { createKubeClient, type KubeClient } from "../../../../src/core/kube/kube-client.ts";
import type { KnownClusterConfig } from "../../../../src/core/node/cluster-config.ts";
import { createTrigger } from "../../../../src/core/operations/triggers.ts";
import type { Feature } from "../../../../src/subsystems/features/common/feature.ts";
import { createFeatureRecords } from "../../../../src/subsystems/features/common/records.ts";
import { runFeatures } from "../../../../src/subsystems/features/run-features.ts";
import { startApiServer, type TestApiServer } from "../../core/kube/api-server.ts";
import { createTestCluster, signal } from "../membership/tokens/support.ts";

const path = "/api/v1/namespaces/kube-system/configmaps/dns";
const ofConfig = createTrigger();
const within = { interval: 50 };

describe("the features' controller", () => {
  let cluster: Awaited<ReturnType<typeof createTestCluster>>;
  let api: TestApiServer;
  let kube: KubeClient;
  let known: KnownClusterConfig;
  let observed: Awaited<ReturnType<Feature["observe"]>>;
  let isTurn: boolean;
  beforeAll(async () => {
    cluster = await createTestCluster();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());
  beforeEach(async () => {
    api = await startApiServer();
    kube = createKubeClient(api.kubeconfig);
    isTurn = true;
    observed = { working: true, message: "enabled at 10.152.183.10" };
    return async () => {
      kube[Symbol.dispose]();
      await api[Symbol.asyncDispose]();
    };
  });

  const dns: Feature = {
    name: "dns",
    version: "1",
    enabled: (config) => config.dns.enabled === true,
    objects: ({ nodes }) => [
      {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "dns", namespace: "kube-system" },
        data: { nodes: `${nodes}` },
      },
    ],
    observe: async () => observed,
  };
  const broken: Feature = {
    ...dns,
    name: "gateway",
    objects: () => {
      throw new Error("no objects today");
    },
  };

  const configure = async (change: object): Promise<void> => {
    const next = (config: ClusterConfig) => ({ ...config, ...clusterConfig.parse(change) });
    await cluster.controlPlane().ledger.changeConfig({ id: JSON.stringify(change) + Math.random(), next }, signal());
    known = { config: clusterConfig.parse(change), epoch: 1, revision: 1 };
    ofConfig.fire();
  };
  const controlPlane = (features: readonly Feature[], retired: readonly string[] = []) => {
    const { datastore } = cluster.controlPlane();
    return runFeatures({
      config: { current: () => known, onChange: (listener) => ofConfig.trigger(() => listener(known)) },
      datastore: async () => datastore,
      kube: async () => kube,
      manifests: "/none",
      log: createLogger("silent"),
      now: Date.now,
      isAlone: () => false,
      isTurn: async () => isTurn,
      features,
      retired,
    });
  };
  const states = async () =>
    (await createFeatureRecords(cluster.controlPlane().datastore).list(signal())).map(({ feature, state }) => [
      feature,
      state?.message,
    ]);
  const nodes = async () => {
    const text = await kube.raw(path, { signal: signal() }).catch(() => "{}");
    return (JSON.parse(text) as { data?: { nodes: string } }).data?.nodes;
  };

  test("follows the configuration on one control plane at a time, and tells what it observes", async () => {
    await configure({ dns: { enabled: true } });
    const stop = new AbortController();
    const first = controlPlane([dns, broken]).reconcile(stop.signal);
    await expect.poll(states, within).toEqual([
      ["dns", "enabled at 10.152.183.10"],
      ["gateway", "not ready: no objects today"],
    ]);
    await controlPlane([dns]).reconcile(signal());

    api.put("/api/v1/nodes/n1", { metadata: { name: "n1" } });
    const other = { taints: [{ key: "gpu", effect: "NoSchedule" }] };
    api.put("/api/v1/nodes/n2", { metadata: { name: "n2" }, spec: other } as object);
    observed = { working: false, reason: "CoreDNS does not answer" };
    await configure({ dns: { enabled: true }, gateway: { enabled: true } });
    await expect.poll(nodes, within).toBe("1");
    await expect.poll(states, within).toContainEqual(["dns", "not ready: CoreDNS does not answer"]);

    stop.abort();
    await first;
    await configure({ dns: { enabled: false } });
    const next = new AbortController();
    const second = controlPlane([dns]).reconcile(next.signal);
    await expect.poll(nodes, within).toBeUndefined();
    await expect.poll(states, within).toContainEqual(["dns", undefined]);
    await configure({ dns: { enabled: true } });
    await expect.poll(nodes, within).toBe("1");
    isTurn = false;
    // It ends by itself, and does not begin again.
    await second;
    api.remove(path);
    await controlPlane([dns]).reconcile(signal());
    expect(await nodes()).toBeUndefined();
    next.abort();
    await second;
  });

  test("deletes the objects of a retired feature, and leaves those of an unknown one", async () => {
    await configure({ dns: { enabled: true } });
    const during = async (control: ReturnType<typeof controlPlane>, expected: string | undefined) => {
      const stop = new AbortController();
      const running = control.reconcile(stop.signal);
      await expect.poll(nodes, within).toBe(expected);
      stop.abort();
      await running;
    };
    await during(controlPlane([dns]), "0");
    await during(controlPlane([broken]), "0");
    await during(controlPlane([], ["dns"]), undefined);
  });

  test("stores a bounded line of a long message", async () => {
    observed = { working: false, reason: `\u001b${"x".repeat(100_000)}` };
    await configure({ dns: { enabled: true } });
    const stop = new AbortController();
    const running = controlPlane([dns]).reconcile(stop.signal);
    await expect.poll(states, within).toContainEqual(["dns", expect.stringMatching(/^not ready: {2}x{4083}…$/)]);
    stop.abort();
    await running;
  });

  test("gives kubelets of an upgraded cluster the server's address when it works", async () => {
    const change = { dns: { enabled: true }, network: { "service-cidr": "10.152.183.0/24" } };
    observed = { working: false, reason: "no image" };
    await configure(change);
    const stop = new AbortController();
    const running = controlPlane([dns]).reconcile(stop.signal);
    const address = async () => (await cluster.controlPlane().ledger.config(signal()))?.kubelet["cluster-dns"];
    await expect.poll(states, within).toContainEqual(["dns", "not ready: no image"]);
    expect(await address()).toBeUndefined();
    observed = { working: true, message: "enabled at 10.152.183.10" };
    await expect.poll(address, within).toBe("10.152.183.10");
    stop.abort();
    await running;
  });
});
