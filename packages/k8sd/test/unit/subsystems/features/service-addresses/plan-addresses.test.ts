import { expect, test } from "vitest";
import { parseSockets } from "../../../../../src/core/host/listening-ports.ts";
import { addressSource } from "../../../../../src/subsystems/features/service-addresses/address-source.ts";
import { planAddresses } from "../../../../../src/subsystems/features/service-addresses/plan-addresses.ts";
import { nextReport } from "../../../../../src/subsystems/features/service-addresses/ports.ts";
import { newCluster, upgradedCluster, writtenBy } from "../fixtures.ts";

const node = (number: number, report = "free=80/TCP,81/TCP used=", ready = "True") => ({
  metadata: { name: `n${number}`, annotations: { "k8sd.io/service-ports": report } },
  status: {
    addresses: [`10.0.0.${number}`, `fd00::${number}`].map((address) => ({ type: "InternalIP", address })),
    conditions: [{ type: "Ready", status: ready }],
  },
});
const service = (name: string, port: number, spec = {}) => ({
  metadata: { namespace: "default", name, creationTimestamp: "2026-01-01T00:00:00Z" },
  spec: { ports: [{ port }], ...spec },
});
const served = (each: ReturnType<typeof service>, manager = "k8sd-traffic") => ({
  ...each,
  metadata: { ...each.metadata, managedFields: [writtenBy(manager, "status", "loadBalancer", "ingress")] },
  status: { loadBalancer: { ingress: [{ ip: "10.0.0.1" }] } },
});
const plan = (services: object[], machines: object[] = [node(1), node(2)], slices: object[] = []) =>
  Object.fromEntries(
    planAddresses({ config: newCluster(), services, machines, slices }).map(({ service: each, addresses, refusal }) => [
      each.metadata?.name,
      refusal?.reason ?? addresses.join(),
    ]),
  );

test("the nodes give the addresses while nothing else does, and only in new clusters", () => {
  const lb = (cidrs: string[]) => ({ "load-balancer": { enabled: true, cidrs } });
  expect(addressSource(newCluster(), false)).toBe("nodes");
  expect(addressSource(newCluster(lb([])), false)).toBe("nodes");
  expect(addressSource(newCluster(lb(["10.0.0.8/29"])), false)).toBe("metallb");
  expect(addressSource(newCluster(), true)).toBe("metallb");
  expect(addressSource(newCluster({ "cloud-provider": "external" }), false)).toBe("cloud");
  expect(addressSource(upgradedCluster(), false)).toBe("none");
});

test("Services share the nodes by port, in their IP families", () => {
  expect(plan([service("a", 80), service("b", 81, { ipFamilies: ["IPv6"] })])).toEqual({
    a: "10.0.0.1,10.0.0.2",
    b: "fd00::1,fd00::2",
  });
});

test("a port stays with the Service that has it", () => {
  expect(plan([service("a", 80), served(service("b", 80))])).toEqual({ a: "PortInUse", b: "10.0.0.1,10.0.0.2" });
});

test.each([22, 6400, 6401, 6443, 2379, 10_250, 30_080])("port %i is reserved", (port) => {
  expect(plan([service("a", port)])).toEqual({ a: "PortReserved" });
});

test("a node is listed only after it has found the ports free", () => {
  const busy = "free= used=80/TCP";
  expect(plan([service("a", 80)], [node(1, ""), node(2)])).toEqual({ a: "10.0.0.2" });
  expect(plan([service("a", 80)], [node(1, busy), node(2, busy)])).toEqual({ a: "PortInUse" });
  expect(plan([served(service("a", 82))])).toEqual({ a: "10.0.0.1" });
  expect(plan([served(service("a", 80))], [node(1, busy), node(2)])).toEqual({ a: "10.0.0.2" });
});

test("nodes that would not respond are left out, unless none is left", () => {
  const local = service("a", 80, { externalTrafficPolicy: "Local" });
  const slice = {
    metadata: { namespace: "default", labels: { "kubernetes.io/service-name": "a" } },
    endpoints: [{ nodeName: "n2" }],
  };
  expect(plan([local], undefined, [slice])).toEqual({ a: "10.0.0.2" });
  expect(plan([local])).toEqual({ a: "10.0.0.1,10.0.0.2" });
  expect(plan([service("a", 80)], [node(1, undefined, "Unknown"), node(2)])).toEqual({ a: "10.0.0.2" });
  expect(plan([service("a", 80)], [node(1, undefined, "Unknown")])).toEqual({ a: "10.0.0.1" });
});

test("Services of other load balancers are left alone, and a requested address is followed", () => {
  expect(plan([served(service("a", 80), "kube-vip"), service("b", 81, { loadBalancerClass: "other" })])).toEqual({});
  const asking = (name: string, port: number, loadBalancerIP: string) => service(name, port, { loadBalancerIP });
  expect(plan([asking("a", 80, "10.0.0.2"), asking("b", 81, "10.0.0.9")])).toEqual({ a: "10.0.0.2", b: "NoNode" });
});

test("a program that starts later does not take a Service's port", () => {
  const asked = ["80/TCP", "81/TCP"];
  const first = nextReport({ free: [], used: [] }, { asked, held: [] }, ["81/TCP", "22/TCP"]);
  expect(first).toEqual({ free: ["80/TCP"], used: ["81/TCP"] });
  expect(nextReport(first, { asked, held: asked }, asked)).toEqual(first);
  expect(nextReport(first, { asked, held: [] }, ["80/TCP"])).toEqual({ free: ["81/TCP"], used: ["80/TCP"] });
});

test("no Service gets the nodes' addresses while a kube-proxy uses IPVS", () => {
  expect(plan([service("a", 80)], [node(1), node(2, "ipvs")])).toEqual({ a: "ProxyMode" });
});

test("only sockets that wait for other machines use a port", () => {
  const table = [
    "  sl  local_address rem_address   st",
    "   0: 00000000:0016 00000000:0000 0A",
    "   1: 3500007F:0035 00000000:0000 0A",
    "   2: 0100000A:0050 0200000A:9C40 01",
    "   3: 00000000000000000000000001000000:0277 00000000000000000000000000000000:0000 0A",
    "   4: 0000000000000000FFFF00000100007F:0278 00000000000000000000000000000000:0000 0A",
    "   5: 00000000000000000000000000000000:01BB 00000000000000000000000000000000:0000 0A",
  ];
  expect(parseSockets(table.join("\n"), "TCP")).toEqual(["22/TCP", "443/TCP"]);
});
