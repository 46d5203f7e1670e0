import { expect, test } from "vitest";
import { resourceOf } from "../../../../src/core/kube/kinds.ts";
import { resourcePath } from "../../../../src/core/kube/resources.ts";

test.each([
  ["v1", "Service", "/api/v1/namespaces/a/services/x"],
  ["v1", "Namespace", "/api/v1/namespaces/x"],
  ["networking.k8s.io/v1", "Ingress", "/apis/networking.k8s.io/v1/namespaces/a/ingresses/x"],
  ["networking.k8s.io/v1", "NetworkPolicy", "/apis/networking.k8s.io/v1/namespaces/a/networkpolicies/x"],
  ["gateway.networking.k8s.io/v1", "Gateway", "/apis/gateway.networking.k8s.io/v1/namespaces/a/gateways/x"],
  ["storage.k8s.io/v1", "StorageClass", "/apis/storage.k8s.io/v1/storageclasses/x"],
])("the path of a %s %s", (apiVersion, kind, path) => {
  expect(resourcePath(resourceOf({ apiVersion, kind }), { namespace: "a", name: "x" })).toBe(path);
});
