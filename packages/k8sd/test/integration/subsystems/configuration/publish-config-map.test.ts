import { expect, test } from "vitest";
import { createKubeClient } from "../../../../src/core/kube/kube-client.ts";
import { configMaps } from "../../../../src/core/kube/resources.ts";
import type { KnownClusterConfig } from "../../../../src/core/node/cluster-config.ts";
import { createSeal } from "../../../../src/core/secrets/seal.ts";
import { publishConfigMap } from "../../../../src/subsystems/configuration/publish-config-map.ts";
import { startApiServer } from "../../core/kube/api-server.ts";
import { createTestCluster, signal } from "../membership/tokens/support.ts";

const ref = { namespace: "kube-system", name: "k8sd-config" };
const path = "/api/v1/namespaces/kube-system/configmaps/k8sd-config";

test("all control planes publish the same ConfigMap, and again after a change or deletion", async () => {
  await using cluster = await createTestCluster();
  await using api = await startApiServer();
  using kube = createKubeClient(api.kubeconfig);
  const { ledger } = cluster.controlPlane();
  const controlPlane = () => {
    const { datastore } = cluster.controlPlane();
    return publishConfigMap({
      config: { onChange: () => () => {} },
      datastore: async () => datastore,
      kube: async () => kube,
      seal: async () => createSeal(new Uint8Array(32)),
    });
  };
  const published = () => kube.get(configMaps, ref, { signal: signal() });
  const [first, second] = [controlPlane(), controlPlane()];

  await first.reconcile(signal());
  const created = await published();
  expect(created.data).toEqual({
    "cluster-domain": "cluster.local",
    "kube-proxy-enabled": "false",
    "k8sd-mac": expect.any(String),
  });
  await second.reconcile(signal());
  expect(await published()).toEqual(created);

  const next = (config: KnownClusterConfig["config"]) => ({ ...config, kubelet: { "cluster-domain": "a.local" } });
  await ledger.changeConfig({ id: "1", next }, signal());
  await second.reconcile(signal());
  const changed = await published();
  expect(changed.data?.["cluster-domain"]).toBe("a.local");
  expect(changed.data?.["k8sd-mac"]).not.toBe(created.data?.["k8sd-mac"]);

  api.remove(path);
  await controlPlane().reconcile(signal());
  expect((await published()).data).toEqual(changed.data);
});
