import { expect, test } from "vitest";
import { ingressProblems } from "../../../../src/core/config/ingress.ts";

test.each([
  ["acme-email", "admin"],
  ["acme-email", "a@shop.example, b@shop.example"],
  ["acme-server", "http://acme.example/directory"],
  ["acme-server-ca", "/etc/ssl/ca.crt"],
  ["trusted-proxies", ["proxy.example"]],
  ["trusted-proxies", ["10.0.0.0/33"]],
  ["external-traffic-policy", "local"],
  ["node-selector", ["ingress"]],
  ["node-selector", ["zone=a b"]],
  ["node-selector", ["zone=a", "zone=b"]],
  ["extra-args", ["accesslog"]],
  ["extra-args", ["--log.level DEBUG"]],
  ["extra-args", ["--entryPoints.web.address=:8000"]],
  ["extra-args", ["--configFile=/etc/traefik.yaml"]],
])("ingress.%s refuses %j by name", (key, value) => {
  const field = `ingress.${key}`;
  expect(ingressProblems({ ingress: { [key]: value } })[0]).toMatchObject({
    field,
    message: expect.stringContaining(field),
  });
});

test("usual values are accepted", () => {
  const ingress = {
    "acme-email": "first.last+k8s@shop.example",
    "acme-server": "https://10.0.0.1:14000/dir",
    "trusted-proxies": ["10.0.0.5", "fd00::/64"],
    "external-traffic-policy": "Cluster",
    "node-selector": ["node-role.kubernetes.io/control-plane=", "zone=a"],
    "extra-args": ["--accesslog", "--entryPoints.web.http.middlewares[0]=default-a@kubernetescrd"],
  };
  expect(ingressProblems({ ingress })).toEqual([]);
});
