import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createKubeClient, type KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { events } from "../../../../src/core/kube/resources.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { publishNodeState } from "../../../../src/subsystems/status/publish-node-state.ts";
import { reportUnreadyNodes } from "../../../../src/subsystems/status/report-unready-nodes.ts";
import { startApiServer, type TestApiServer } from "../../core/kube/api-server.ts";

const ready = { conditions: [{ type: "Ready", status: "True" }] };

describe("cluster conditions on control planes", () => {
  let api: TestApiServer;
  let kube: KubeClient;
  const notices = createNotices();
  const signal = AbortSignal.timeout(30_000);
  beforeAll(async () => {
    api = await startApiServer();
    kube = createKubeClient(api.kubeconfig);
  });
  afterAll(async () => {
    kube[Symbol.dispose]();
    await api[Symbol.asyncDispose]();
  });

  test("report a node that evicts Pods, also this one", async () => {
    const own = createNotices();
    const check = reportUnreadyNodes({ name: "n1", notices: own, kube: async () => kube });
    const look = async (status: string) => {
      const conditions = [...ready.conditions, { type: "DiskPressure", status }];
      api.put("/api/v1/nodes/n1", { metadata: { name: "n1" }, status: { conditions } } as object);
      await check.reconcile(signal);
      return own.all();
    };
    expect(await look("True")).toMatchObject([
      { name: "NodesHaveRoom", message: expect.stringMatching(/^n1 evicts Pods.*disk space/) },
    ]);
    expect(await look("False")).toEqual([]);
  });

  test("quote only one line of limited length from what kubelets and users write", async () => {
    await using other = await startApiServer();
    using client = createKubeClient(other.kubeconfig);
    const text = `a\u001b[2J\nb\u0007${"c".repeat(100_000)}`;
    const annotations = { "k8sd.io/unmet-conditions": text };
    other.put("/api/v1/nodes/w1", { metadata: { name: "w1", annotations }, status: ready } as object);
    const conditions = [{ type: "Ready", status: "False", message: text }];
    other.put("/api/v1/nodes/w2", { metadata: { name: "w2" }, status: { conditions } } as object);
    const status = { conditions: [{ type: "PodReadyToStartContainers", status: "False" }] };
    other.put("/api/v1/pods/web", { metadata: { name: "web", namespace: "shop", uid: "u1" }, status } as object);
    other.put("/api/v1/namespaces/shop/events/e1", { metadata: { name: "e1" }, message: text } as object);
    const own = createNotices();
    const check = reportUnreadyNodes({ name: "n1", notices: own, kube: async () => client });
    await check.reconcile(signal);
    await check.reconcile(signal);
    expect(own.all().map(({ message }) => message.replaceAll(/c{900,1000}…/g, "…"))).toEqual([
      "on w1: a [2J b …; node w2 is not Ready: a [2J b …",
      "Pod shop/web does not start on its node: a [2J b …",
    ]);
  });

  test("report lasting faults of nodes, Pods and servers until they are solved", async () => {
    const check = reportUnreadyNodes({ name: "n1", notices, kube: async () => kube });
    const unready = { conditions: [{ type: "Ready", status: "False", message: "no runtime" }] };
    api.put("/api/v1/nodes/n1", { metadata: { name: "n1" }, status: unready } as object);
    api.put("/api/v1/nodes/n2", { metadata: { name: "n2" }, status: unready } as object);
    const metrics = "/apis/apiregistration.k8s.io/v1/apiservices/v1.metrics";
    const lost = { conditions: [{ type: "Available", status: "False", message: "service not found" }] };
    api.put(metrics, { metadata: { name: "v1.metrics" }, status: lost } as object);
    const waits = { conditions: [{ type: "PodReadyToStartContainers", status: "False" }] };
    const web = { name: "web-1", namespace: "shop", uid: "u1" };
    api.put("/api/v1/pods/web-1", { metadata: web, spec: { nodeName: "n2" }, status: waits } as object);
    const message = 'Failed to create pod sandbox: desc = failed to setup network for sandbox "0af1": no plugin "gone"';
    api.put("/api/v1/namespaces/shop/events/e1", { metadata: { name: "e1" }, message } as object);

    await check.reconcile(signal);
    expect(notices.all()).toEqual([]);
    await check.reconcile(signal);
    expect(notices.all()).toEqual([
      { name: "NodesReady", reason: "NotReady", harmless: true, message: "node n2 is not Ready: no runtime" },
      {
        name: "PodsStart",
        reason: "NoSandbox",
        harmless: true,
        message: 'Pod shop/web-1 does not start on n2: no plugin "gone"',
      },
      {
        name: "APIServicesAvailable",
        reason: "NoServer",
        harmless: true,
        message: expect.stringMatching(/v1\.metrics .*service not found.*'k8s kubectl delete apiservice v1\.metrics'/),
      },
    ]);

    api.put("/api/v1/pods/web-1", { metadata: web, spec: { nodeName: "n1" }, status: waits } as object);
    await check.reconcile(signal);
    // The Pod's own annotations can cause this, so its node stays ready.
    expect(notices.all().find(({ name }) => name === "PodsStart")).toHaveProperty("harmless", true);

    for (const path of ["/api/v1/nodes/n2", metrics, "/api/v1/pods/web-1"]) api.remove(path);
    await check.reconcile(signal);
    expect(notices.all()).toEqual([]);
  });

  test("include the unmet conditions that a node writes on its Node", async () => {
    const own = createNotices();
    api.put("/api/v1/nodes/w1", { metadata: { name: "w1", annotations: { mine: "1" } }, status: ready } as object);
    const state = publishNodeState({
      name: "w1",
      tellsReadiness: true,
      notices: own,
      probe: () => ["10.1.1.2"],
      encryption: async () => "possible",
      kube: async () => createKubeClient(api.kubeconfig),
    });
    const check = reportUnreadyNodes({ name: "n1", notices, kube: async () => kube });
    own.set("PodNetworkReady", { reason: "FirewallDrops", message: "Pods cannot reach it." });
    own.set("Minor", { reason: "Minor", message: "A note.", harmless: true });
    await state.reconcile(signal);
    await check.reconcile(signal);
    await check.reconcile(signal);
    expect(notices.all().map(({ message }) => message)).toEqual(["on w1: PodNetworkReady: Pods cannot reach it."]);
    own.set("PodNetworkReady", undefined);
    await state.reconcile(signal);
    await check.reconcile(signal);
    expect(notices.all()).toEqual([]);
    const node = JSON.parse(await kube.raw("/api/v1/nodes/w1", { signal })) as { metadata: { annotations: object } };
    expect(node.metadata.annotations).toEqual({
      mine: "1",
      "k8sd.io/encryption": "possible",
      "k8sd.io/pod-probe": "10.1.1.2",
    });
  });
});

test("a worker reports whether kubelet is ready", async () => {
  await using api = await startApiServer();
  const notices = createNotices();
  const state = publishNodeState({
    name: "w1",
    tellsReadiness: true,
    notices,
    probe: () => [],
    encryption: async () => "",
    kube: async () => createKubeClient(api.kubeconfig),
  });
  await state.reconcile(AbortSignal.timeout(10_000));
  expect(notices.all()).toMatchObject([{ name: "NodeReady", reason: "NotRegistered" }]);
  api.put("/api/v1/nodes/w1", { metadata: { name: "w1" }, status: ready } as object);
  await state.reconcile(AbortSignal.timeout(10_000));
  expect(notices.all()).toEqual([]);
});

test("a certificate that cannot be renewed is an Event of the Node, once an hour", async () => {
  await using api = await startApiServer();
  api.put("/api/v1/nodes/w1", { metadata: { name: "w1", uid: "1" }, status: ready } as object);
  const notices = createNotices();
  const kube = async () => createKubeClient(api.kubeconfig);
  const encryption = async () => "";
  const state = publishNodeState({ name: "w1", tellsReadiness: true, notices, probe: () => [], encryption, kube });
  notices.set("CertificatesRenewed", { reason: "NotRenewed", message: "cannot renew", harmless: true });
  notices.set("Other", { reason: "Other", message: "other" });
  const signal = AbortSignal.timeout(60_000);
  for (let rounds = 0; rounds < 3; rounds += 1) await state.reconcile(signal);
  using client = await kube();
  const { items } = await client.list(events, { namespace: "default", signal });
  expect(items).toMatchObject([
    { reason: "NotRenewed", message: "cannot renew", involvedObject: { kind: "Node", name: "w1", uid: "1" } },
  ]);
});
