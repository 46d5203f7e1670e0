import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { CustomResourceDefinition } from "../../../../src/core/kube/resources.ts";
import type { BoundaryHook } from "../../../../src/core/operations/fault-points.ts";
import { storedAsIs } from "../../../../src/core/operations/plan.ts";
import { createPurgeExecutors } from "../../../../src/subsystems/features/purge/executors.ts";
import { purgeOperation } from "../../../../src/subsystems/features/purge/plan.ts";
import { createPurge } from "../../../../src/subsystems/features/purge/purge.ts";
import { byRoot, createOperationNode, holdAt, type OperationNode } from "../../../support/operation-node.ts";

const blog = "/apis/g.io/v1/namespaces/web/httproutes/blog";
const other = "/apis/g.io/v1/gatewayclasses/other";
const ofFeature = "/apis/g.io/v1/gatewayclasses/ck-gateway";

let node: OperationNode;
beforeEach(async () => {
  node = await createOperationNode();
  defineType("HTTPRoute", "httproutes", "Namespaced");
  defineType("GatewayClass", "gatewayclasses", "Cluster");
  node.server.put(blog, { metadata: { uid: "1", namespace: "web", name: "blog" } });
  node.server.put(other, { metadata: { uid: "2", name: "other" } });
  node.server.put(ofFeature, { metadata: { uid: "3", name: "ck-gateway", labels: { "k8sd.io/feature": "gateway" } } });
});
afterEach(() => node[Symbol.asyncDispose]());

function defineType(kind: string, plural: string, scope: "Namespaced" | "Cluster"): void {
  const versions = [
    { name: "v1beta1", served: true, storage: false },
    { name: "v1", served: true, storage: true },
  ];
  const definition: CustomResourceDefinition = { spec: { group: "g.io", names: { kind, plural }, scope, versions } };
  node.server.put(`/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${plural}.g.io`, definition);
}

const remaining = () => node.server.paths().filter((path) => path.startsWith("/apis/g.io/"));

function startDaemon(boundary?: BoundaryHook) {
  const context = node.start(boundary);
  context.runner.register(purgeOperation, { input: storedAsIs(), executors: createPurgeExecutors(context) });
  const { plan, run } = createPurge(context);
  const purge = (...uids: string[]) => run({ features: ["gateway"], uids, timeout: 0 }, byRoot("1")).result;
  return { runner: context.runner, plan, purge };
}

describe("purge", () => {
  test("lists the users' objects among the CRDs of the named features", async () => {
    const list = vi.spyOn(node.kube, "list");
    expect(await startDaemon().plan(["gateway", "dns"], AbortSignal.timeout(60_000))).toEqual({
      objects: [
        { uid: "1", kind: "HTTPRoute", namespace: "web", name: "blog" },
        { uid: "2", kind: "GatewayClass", name: "other" },
      ],
    });
    expect(list.mock.calls[0]?.[1].labelSelector).toBe("k8sd.io/feature in (gateway,dns)");
  });

  test("leaves out the objects of a CRD that another tool has taken over", async () => {
    const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/httproutes.g.io";
    const signal = AbortSignal.timeout(60_000);
    const managedFields = [{ manager: "k8sd" }, { manager: "helm", fieldsV1: { "f:spec": { "f:versions": {} } } }];
    node.server.put(path, { ...JSON.parse(await node.kube.raw(path, { signal })), metadata: { managedFields } });
    expect((await startDaemon().plan(["gateway"], signal)).objects.map(({ name }) => name)).toEqual(["other"]);
  });

  test("deletes only confirmed objects of users, and is audited", async () => {
    await startDaemon().purge("1", "3");
    expect(remaining()).toEqual([other, ofFeature]);
    const entry = { actor: "root", action: "features.purge", details: { features: "gateway", objects: 1 } };
    expect(node.audit.latest(9)).toMatchObject([
      { ...entry, outcome: "ok" },
      { ...entry, outcome: "begun" },
    ]);
  });

  test("ends when Kubernetes refuses a deletion, so that it blocks no other operation", async () => {
    node.server.refuse(other);
    await expect(startDaemon().purge("1", "2")).rejects.toThrow("cannot delete gatewayclasses/other");
    expect([remaining(), node.journal.unfinished()]).toEqual([[other, ofFeature], []]);
  });

  test("can be cancelled", async () => {
    const { boundary, reached, release } = holdAt(0, "before-run");
    const { runner, purge } = startDaemon(boundary);
    const result = purge("1", "2");
    await reached;
    expect(runner.cancel(runner.current()?.id ?? "")).toBe(true);
    release();
    await expect(result).rejects.toThrow("it was cancelled");
    expect(remaining()).toEqual([blog, other, ofFeature]);
  });

  test.each(["before-run", "after-run"] as const)(
    "resumes after a kill %s, waits for kube-apiserver, and keeps a new object of the same name",
    async (moment) => {
      const { boundary, reached } = holdAt(0, moment);
      void startDaemon(boundary).purge("1", "2");
      await reached;
      node.server.put(blog, { metadata: { uid: "4", namespace: "web", name: "blog" } });
      node.server.interpose((answer) => {
        node.server.interpose(undefined);
        answer.writeHead(500).end("not ready");
      });
      const { runner, purge } = startDaemon();
      await runner.recover();
      expect(await purge("1", "2")).toEqual({});
      expect(remaining().toSorted()).toEqual([ofFeature, blog]);
    },
  );
});
