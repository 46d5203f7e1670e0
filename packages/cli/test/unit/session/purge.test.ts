import { expect, test } from "vitest";
import { findUserObjects } from "../../../src/session/purge.ts";

const type = (kind: string, plural: string) => ({
  spec: {
    group: "g.io",
    names: { kind, plural },
    versions: [
      { name: "v1beta1", storage: false },
      { name: "v1", storage: true },
    ],
  },
});

test("finds the objects of users among the types of the named features", async () => {
  const lists: Record<string, unknown[]> = {
    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions?labelSelector=k8sd.io/feature in (gateway,dns)": [
      type("HTTPRoute", "httproutes"),
      type("GatewayClass", "gatewayclasses"),
    ],
    "/apis/g.io/v1/httproutes": [{ metadata: { name: "blog", namespace: "web" } }],
    "/apis/g.io/v1/gatewayclasses": [
      { metadata: { name: "ck-gateway", labels: { "k8sd.io/feature": "gateway" } } },
      { metadata: { name: "other" } },
    ],
  };
  const list = async <T>(path: string) => lists[decodeURIComponent(path)] as T[];
  expect(await findUserObjects({ list }, ["gateway", "dns"])).toEqual([
    { title: "HTTPRoute web/blog", path: "/apis/g.io/v1/namespaces/web/httproutes/blog" },
    { title: "GatewayClass other", path: "/apis/g.io/v1/gatewayclasses/other" },
  ]);
});
