import { expect, test } from "vitest";
import { applyDefaults } from "../../../../../src/core/config/defaults.ts";
import { fromUserFacing } from "../../../../../src/core/config/user-facing.ts";
import { observeGateway } from "../../../../../src/subsystems/features/gateway/gateway.ts";
import { refuseOlderTypes } from "../../../../../src/subsystems/features/gateway/older-types.ts";
import { observeIngress } from "../../../../../src/subsystems/features/ingress/ingress.ts";
import { fakeKube } from "../fake-kube.ts";

const running = {
  "daemonsets/ck-traefik": { status: { desiredNumberScheduled: 1, updatedNumberScheduled: 1, numberAvailable: 1 } },
};
const ingress = (secret: string, objects: Record<string, object>) =>
  observeIngress(
    { config: applyDefaults(fromUserFacing({ ingress: { enabled: true, "default-tls-secret": secret } })) },
    fakeKube(objects),
    AbortSignal.timeout(1000),
  );
const gateway = (objects: Record<string, object>, hasGateways = true) => {
  const config = applyDefaults(fromUserFacing({ gateway: { enabled: true } }));
  return observeGateway({ config, hasGateways }, fakeKube(objects), AbortSignal.timeout(1000));
};

test("ingress works when Traefik runs and has its default certificate", async () => {
  const enabled = { working: true, message: "enabled" };
  expect(await ingress("", running)).toEqual(enabled);
  expect(await ingress("web", { ...running, "secrets/web": {} })).toEqual(enabled);
  expect(await ingress("web", running)).toEqual({
    working: false,
    reason: expect.stringContaining("there is no Secret kube-system/web"),
  });
  expect(await ingress("", {})).toMatchObject({ working: false });
});

test("gateway works when Traefik has accepted its class", async () => {
  const withClass = (...conditions: object[]) => ({
    ...running,
    "gatewayclasses/ck-gateway": { status: { conditions } },
  });
  expect(await gateway(withClass({ type: "Accepted", status: "True" }))).toEqual({ working: true, message: "enabled" });
  expect(await gateway(withClass())).toMatchObject({ working: false });
  expect(await gateway(withClass({ type: "Accepted", status: "False", message: "old types" }))).toEqual({
    working: false,
    reason: "the GatewayClass ck-gateway is not accepted: old types",
  });
});

test("gateway needs no Traefik until there is a Gateway", async () => {
  expect(await gateway({}, false)).toEqual({ working: true, message: "enabled" });
});

test("gateway refuses types for which Traefik would wait without end", async () => {
  const name = "tlsroutes.gateway.networking.k8s.io";
  const types = (version: string) =>
    fakeKube({ "customresourcedefinitions/1": { metadata: { name }, spec: { versions: [{ name: version }] } } });
  const signal = AbortSignal.timeout(1000);
  await refuseOlderTypes(fakeKube({}), signal);
  await refuseOlderTypes(types("v1"), signal);
  await expect(refuseOlderTypes(types("v1alpha3"), signal)).rejects.toThrow("older Gateway API");
});
