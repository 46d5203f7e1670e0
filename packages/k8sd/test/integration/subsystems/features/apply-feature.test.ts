import { AppError } from "@k8sd/lib/app-error.ts";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { createKubeClient, type KubeClient } from "../../../../src/core/kube/kube-client.ts";
import type { KubeObject, Manifest } from "../../../../src/core/kube/resources.ts";
import { applyFeature } from "../../../../src/subsystems/features/apply-feature.ts";
import { marked } from "../../../../src/subsystems/features/common/compare-object.ts";
import { createFeatureRecords, type FeatureRecords } from "../../../../src/subsystems/features/common/records.ts";
import { readCrdOwners } from "../../../../src/subsystems/features/crd-owners.ts";
import { startApiServer, type TestApiServer } from "../../core/kube/api-server.ts";
import { createTestCluster, signal } from "../membership/tokens/support.ts";

const configMap = (name: string, data: Record<string, string> = {}): Manifest => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: "kube-system" },
  data,
});
const pathOf = (name: string) => `/api/v1/namespaces/kube-system/configmaps/${name}`;

describe("the objects of a feature", () => {
  let cluster: Awaited<ReturnType<typeof createTestCluster>>;
  let api: TestApiServer;
  let kube: KubeClient;
  let records: FeatureRecords;
  let feature: string;
  let count = 0;
  beforeAll(async () => {
    cluster = await createTestCluster();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());
  beforeEach(async () => {
    api = await startApiServer();
    kube = createKubeClient(api.kubeconfig);
    records = createFeatureRecords(cluster.controlPlane().datastore);
    feature = `feature-${count++}`;
    return async () => {
      kube[Symbol.dispose]();
      await api[Symbol.asyncDispose]();
    };
  });

  const apply = (...manifests: Manifest[]) =>
    applyFeature(
      feature,
      manifests.map((manifest) => marked(manifest, feature)),
      { kube, records, compared: new Set() },
      signal(),
    );
  const read = async (path: string) =>
    JSON.parse(await kube.raw(path as `/${string}`, { signal: signal() })) as KubeObject;
  const versions = async () =>
    Promise.all(api.paths().map(async (path) => (await read(path)).metadata?.resourceVersion));

  test("are created, left alone, repaired, and deleted with the feature", async () => {
    expect(await apply(configMap("a", { x: "1" }), configMap("b"))).toBe(true);
    expect(await read(pathOf("a"))).toMatchObject({
      data: { x: "1" },
      metadata: { labels: { "app.kubernetes.io/managed-by": "k8sd", "k8sd.io/feature": feature } },
    });
    const before = await versions();
    await apply(configMap("a", { x: "1" }), configMap("b"));
    expect(await versions()).toEqual(before);

    api.put(pathOf("a"), { ...(await read(pathOf("a"))), data: { x: "2" } } as KubeObject);
    api.remove(pathOf("b"));
    await apply(configMap("a", { x: "1" }), configMap("b"));
    expect(await read(pathOf("a"))).toMatchObject({ data: { x: "1" } });
    expect(api.paths()).toEqual([pathOf("a"), pathOf("b")]);

    await apply(configMap("b"));
    expect(api.paths()).toEqual([pathOf("b")]);
    expect(await apply()).toBe(true);
    expect(api.paths()).toEqual([]);
  });

  /** k8sd dies right after the write with this number. */
  function dyingAfter(number: number) {
    let count = 0;
    const counted =
      <A extends unknown[], R>(write: (...args: A) => Promise<R>) =>
      async (...args: A): Promise<R> => {
        const result = await write(...args);
        if (++count === number) throw new Error("killed");
        return result;
      };
    return {
      kube: { ...kube, apply: counted(kube.apply), delete: counted(kube.delete) },
      records: { ...records, write: counted(records.write) },
      compared: new Set<string>(),
    };
  }

  test("are complete, or gone, after k8sd was killed at any write", async () => {
    const next = [configMap("b"), configMap("c")].map((manifest) => marked(manifest, feature));
    let isKilled = true;
    let kills = 0;
    for (; isKilled; kills++) {
      for (const last of [[configMap("b"), configMap("c")], []]) {
        await apply(configMap("a"), configMap("b", { old: "1" }));
        isKilled = await applyFeature(feature, next, dyingAfter(kills + 1), signal()).then(
          () => false,
          (error: Error) => error.message === "killed",
        );
        await apply(...last);
        expect([...api.paths()].sort(), `killed at ${kills + 1}`).toEqual(
          last.map(({ metadata }) => pathOf(metadata.name)),
        );
      }
    }
    // Two records, two objects and a deletion.
    expect(kills - 1).toBe(5);
  });

  test("do not replace an object of a user, who is told its name", async () => {
    const users = { metadata: { name: "b", namespace: "kube-system" }, data: { mine: "1" } };
    api.put(pathOf("b"), users);
    await expect(apply(configMap("a"), configMap("b"))).rejects.toThrow(
      "these objects exist already, and k8sd did not create them: ConfigMap kube-system/b",
    );
    expect(api.paths()).toEqual([pathOf("b")]);
    await apply();
    expect(await read(pathOf("b"))).toMatchObject({ data: { mine: "1" } });
  });

  test("are created anew when Kubernetes does not allow the change", async () => {
    await apply(configMap("a", { x: "1" }));
    const { uid } = (await read(pathOf("a"))).metadata ?? {};
    const refusing = {
      ...kube,
      apply: async (...args: Parameters<KubeClient["apply"]>) => {
        if (api.paths().includes(pathOf("a"))) throw new AppError("invalid", "updates to parameters are forbidden.");
        return kube.apply(...args);
      },
    };
    const wanted = [marked(configMap("a", { x: "2" }), feature)];
    await applyFeature(feature, wanted, { kube: refusing, records, compared: new Set() }, signal());
    const after = await read(pathOf("a"));
    expect(after).toMatchObject({ data: { x: "2" } });
    expect(after.metadata?.uid).not.toBe(uid);
  });

  test("include an APIService only while it has a server", async () => {
    const service = { name: "m", namespace: "kube-system" };
    const apiService: Manifest = {
      apiVersion: "apiregistration.k8s.io/v1",
      kind: "APIService",
      metadata: { name: "v1.metrics" },
      spec: { service, groupPriorityMinimum: 100, versionPriority: 100 },
    };
    const slice = "/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices/m-1";
    const path = "/apis/apiregistration.k8s.io/v1/apiservices/v1.metrics";
    const exists = () => api.paths().includes(path);
    await apply(apiService);
    expect(exists()).toBe(false);
    api.put(slice, { metadata: { name: "m-1" }, endpoints: [{ conditions: { ready: true } }] } as KubeObject);
    await apply(apiService);
    expect(exists()).toBe(true);
    api.put(slice, { metadata: { name: "m-1" }, endpoints: [{ conditions: { ready: false } }] } as KubeObject);
    await apply(apiService);
    expect(exists()).toBe(false);
  });

  test("that Pods need are deleted after the Pods have ended", async () => {
    const deployment: Manifest = {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web", namespace: "kube-system" },
      spec: { selector: { matchLabels: { app: "web" } }, template: {} },
    };
    await apply(configMap("a"), deployment);
    const pod = "/api/v1/namespaces/kube-system/pods/web-1";
    api.put(pod, { metadata: { name: "web-1" } });
    const ending = apply();
    await expect.poll(() => api.paths()).toEqual([pathOf("a"), pod]);
    api.remove(pod);
    expect(await ending).toBe(true);
    expect(api.paths()).toEqual([]);
  });

  const routes: Extract<Manifest, { kind: "CustomResourceDefinition" }> = {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "routes.g.io" },
    spec: {
      group: "g.io",
      names: { kind: "Route", plural: "routes" },
      scope: "Namespaced",
      versions: [{ name: "v1", served: true, storage: true }],
    },
  };
  const routesPath = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/routes.g.io";

  /** Another tool changes the CRD of k8sd, which keeps some of its fields. */
  async function changedBy(fieldsV1: object, annotations: object = {}): Promise<void> {
    await apply(routes);
    const { metadata, ...crd } = await read(routesPath);
    const managedFields = [{ manager: "k8sd" }, { manager: "kubectl", fieldsV1 }];
    const changed = { ...metadata, annotations: { ...metadata?.annotations, ...annotations }, managedFields };
    api.put(routesPath, { ...crd, metadata: changed, spec: { ...routes.spec, versions: [] } } as KubeObject);
  }
  const owners = async () => (await readCrdOwners(feature, [routes], kube, signal())).others;
  const lastApplied = "f:kubectl.kubernetes.io/last-applied-configuration";

  test.each([
    ["a server-side apply", { "f:spec": { "f:versions": {} } }, {}, "kubectl"],
    ["a client-side apply", { "f:metadata": { "f:annotations": { [lastApplied]: {} } } }, {}, "kubectl"],
    ["Helm", {}, { "meta.helm.sh/release-name": "eg" }, "Helm release eg"],
  ])("neither overwrite nor delete a CRD that was taken over by %s", async (_how, fields, annotations, owner) => {
    await changedBy(fields, annotations);
    const before = await versions();
    await apply(routes);
    expect(await owners()).toEqual([owner]);
    expect(await apply()).toBe(true);
    expect(await versions()).toEqual(before);
  });

  test.each([
    ["a label", { "f:metadata": { "f:labels": { "f:team": {} } } }],
    ["the CA of a webhook", { "f:spec": { "f:conversion": {} } }],
  ])("include a CRD to which another tool has only added %s", async (_what, fields) => {
    await changedBy(fields);
    expect(await owners()).toEqual([]);
    await apply(routes);
    expect(await read(routesPath)).toMatchObject({ spec: routes.spec });
    await apply();
    expect(api.paths()).toEqual([]);
  });

  test("do not include an object that a Helm release has adopted, which the user is told", async () => {
    await apply(configMap("a", { x: "1" }));
    const { metadata } = await read(pathOf("a"));
    api.put(pathOf("a"), { metadata: { ...metadata, annotations: { "meta.helm.sh/release-name": "dns" } } });
    await expect(apply(configMap("a", { x: "1" }))).rejects.toThrow("(they belong to Helm release dns)");
    await apply();
    expect(api.paths()).toEqual([pathOf("a")]);
  });

  test("leave a Namespace and a type while users have objects there", async () => {
    const namespace: Manifest = { apiVersion: "v1", kind: "Namespace", metadata: { name: "lb" } };
    const definition: Manifest = {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: "pools.lb.io" },
      spec: {
        group: "lb.io",
        names: { kind: "Pool", plural: "pools" },
        scope: "Namespaced",
        versions: [{ name: "v1", served: true, storage: true }],
      },
    };
    await apply(namespace, definition);
    const own = ["/api/v1/namespaces/lb/services/web", "/apis/lb.io/v1/pools/mine"];
    for (const path of own) api.put(path, { metadata: { name: "mine" } });
    expect(await apply()).toBe(false);
    expect(api.paths()).toHaveLength(4);
    for (const path of own) api.remove(path);
    expect(await apply()).toBe(true);
    expect(api.paths()).toEqual([]);
  });
});
