import { expect, test } from "vitest";
import { acceptClasses } from "../../../../../src/subsystems/features/gateway/accept-classes.ts";
import { findCollisions } from "../../../../../src/subsystems/features/gateway/collisions.ts";
import { observeGateway } from "../../../../../src/subsystems/features/gateway/gateway.ts";
import { refuseOlderTypes } from "../../../../../src/subsystems/features/gateway/older-types.ts";
import { readGateways } from "../../../../../src/subsystems/features/gateway/read-gateways.ts";
import { fakeKube } from "../fake-kube.ts";
import { newCluster, signal, upgradedCluster } from "../fixtures.ts";

const on = { gateway: { enabled: true } };
const gateway = (name: string, ...ports: number[]) => ({
  metadata: { namespace: "default", name },
  spec: {
    gatewayClassName: "ck-gateway",
    listeners: ports.map((port) => ({ name: `p${port}`, port, protocol: "HTTP" })),
  },
});
const ownClass = (...conditions: object[]) => ({
  metadata: { name: "ck-gateway", generation: 2 },
  spec: { controllerName: "traefik.io/gateway-controller" },
  status: { conditions },
});
const accepted = (observedGeneration: number) => ({ type: "Accepted", status: "True", observedGeneration });

test("gateway works without Traefik once k8sd has accepted its class", async () => {
  const state = async (...conditions: object[]) => {
    const kube = fakeKube({ "gatewayclasses/own": ownClass(...conditions) });
    const facts = await readGateways(newCluster(on), kube, signal);
    const { working } = await observeGateway({ ...facts, reach: undefined }, kube, signal);
    return { working, patches: acceptClasses(facts.classes, 0).length };
  };
  expect(await state()).toEqual({ working: false, patches: 1 });
  expect(await state(accepted(1))).toEqual({ working: false, patches: 1 });
  expect(await state(accepted(2))).toEqual({ working: true, patches: 0 });
});

test("gateway says why Traefik refuses its class", async () => {
  const kube = fakeKube({
    "gatewayclasses/own": ownClass({ type: "Accepted", status: "False", message: "old types" }),
  });
  const facts = await readGateways(newCluster(on), kube, signal);
  expect(await observeGateway({ ...facts, reach: undefined }, kube, signal)).toEqual({
    working: false,
    reason: "the GatewayClass ck-gateway is not accepted: old types",
  });
});

test("listeners open the ports that the shared Service can have", async () => {
  const kube = fakeKube({
    "gateways/web": gateway("web", 80, 8080, 22, 9000, 9001, 65_099),
    "nodes/n1": {
      metadata: { name: "n1", annotations: { "k8sd.io/service-ports": "free=80/TCP,8080/TCP used=9000/TCP" } },
    },
  });
  const ports = async (config: ReturnType<typeof newCluster>) =>
    (await readGateways(config, kube, signal)).gatewayPorts;
  expect(await ports(newCluster(on))).toEqual([8080]);
  expect(await ports(newCluster({ ...on, "load-balancer": { enabled: true, cidrs: ["10.0.0.1/32"] } }))).toEqual([
    22, 8080, 9000, 9001,
  ]);
  expect(await ports(upgradedCluster(on))).toEqual([]);
});

test("routes of two Gateways collide on the same port, host and match", () => {
  const route = (parent: string, spec = {}) => ({
    metadata: { namespace: "default" },
    spec: { parentRefs: [{ name: parent }], rules: [{}], ...spec },
  });
  const collide = (port: number, ...routes: object[]) => findCollisions([gateway("a", 80), gateway("b", port)], routes);
  expect(collide(80, route("a"), route("b"))).toMatchObject([{ gateway: gateway("b", 80), port: 80, host: "*" }]);
  expect(collide(81, route("a"), route("b"))).toEqual([]);
  expect(collide(80, route("a", { hostnames: ["a.test"] }), route("b", { hostnames: ["b.test"] }))).toEqual([]);
  expect(collide(80, route("a"), route("b", { rules: [{ matches: [{ path: { value: "/b" } }] }] }))).toEqual([]);
  expect(collide(80, route("a", { parentRefs: [{ name: "a" }, { name: "b" }] }))).toEqual([]);
});

test("gateway refuses types for which Traefik would wait without end", async () => {
  const name = "tlsroutes.gateway.networking.k8s.io";
  const types = (version: string) =>
    fakeKube({ "customresourcedefinitions/1": { metadata: { name }, spec: { versions: [{ name: version }] } } });
  await refuseOlderTypes(fakeKube({}), signal);
  await refuseOlderTypes(types("v1"), signal);
  await expect(refuseOlderTypes(types("v1alpha3"), signal)).rejects.toThrow("older Gateway API");
});
