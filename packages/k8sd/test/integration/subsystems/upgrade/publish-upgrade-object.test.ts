import { afterEach, beforeEach, expect, test } from "vitest";
import { clusterConfig } from "../../../../src/core/config/types.ts";
import { createKubeClient } from "../../../../src/core/kube/kube-client.ts";
import { createUpgradeRecords, type UpgradeRecord } from "../../../../src/core/ledger/upgrade-records.ts";
import { publishUpgradeObject } from "../../../../src/subsystems/upgrade/publish-upgrade-object.ts";
import { startApiServer } from "../../core/kube/api-server.ts";
import { createTestCluster, signal, type TestCluster } from "../membership/tokens/support.ts";

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await createTestCluster();
});
afterEach(() => cluster[Symbol.asyncDispose]());

const node = (name: string, state: "waiting" | "done") =>
  ({ id: name, name, role: "control-plane", revision: "1234", state }) as const;
const record: UpgradeRecord = {
  id: "first",
  phase: "running",
  k8sd: "0.5.0",
  kubernetes: "1.37.3",
  drains: true,
  nodes: [node("n1", "done"), node("n2", "waiting")],
};

test("an upgrade appears as an object of Kubernetes, also when it is repeated", async () => {
  await using api = await startApiServer();
  using kube = createKubeClient(api.kubeconfig);
  const { datastore } = cluster.controlPlane();
  const records = createUpgradeRecords(datastore);
  let annotations = {};
  const config = () => ({ config: clusterConfig.parse({ annotations }), epoch: 1, revision: 1 });
  const publish = async (next: UpgradeRecord) => {
    await records.change(() => next, signal());
    const deps = { config: { current: config }, datastore: async () => datastore, kube: async () => kube };
    await publishUpgradeObject(deps).reconcile(signal());
    const path = "/apis/k8sd.io/v1alpha/upgrades/cluster-upgrade-to-k8s-1.37.3-rev-1234";
    return (JSON.parse(await kube.raw(path, { signal: signal() })) as { status: unknown }).status;
  };
  annotations = { "k8sd/v1alpha/lifecycle/disable-separate-feature-upgrades": "true" };
  await expect(publish(record)).rejects.toThrow("NotFound");
  annotations = {};
  expect(await publish(record)).toEqual({ phase: "NodeUpgrade", strategy: "InPlace", upgradedNodes: ["n1"] });
  expect(await publish({ ...record, phase: "failed" })).toMatchObject({ phase: "Failed" });
  const nodes = [node("n1", "done"), node("n2", "done")];
  expect(await publish({ ...record, id: "second", phase: "done", nodes })).toEqual({
    phase: "Completed",
    strategy: "InPlace",
    upgradedNodes: ["n1", "n2"],
  });
  expect(api.paths()).toContain("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/upgrades.k8sd.io");
});
