import { expect, test } from "vitest";
import { listPorts, neededPorts } from "../../../../src/core/peers/needed-ports.ts";

const config = { apiserver: { port: 16_443 }, datastore: { type: "sqlite", "etcd-peer-port": 12_380 } };
const cluster = { config, kubernetes: true };
const node = (role: "control-plane" | "worker") => ({
  name: "n",
  role,
  addresses: ["10.0.0.1"],
  k8sdAddress: "10.0.0.1:7400",
});

test.each([
  ["control-plane", "control-plane", [7400, 7401, 16_443, 10_250, 2379, 12_380]],
  ["worker", "control-plane", [7400, 7401, 16_443]],
  ["control-plane", "worker", [7401, 10_250]],
] as const)("a %s needs of a %s the ports as they are configured", (from, to, ports) => {
  expect(neededPorts(from, node(to), cluster).map(({ port }) => port)).toEqual(ports);
});

test("without Kubernetes and with an external datastore, k8sd's own ports are enough", () => {
  const bare = { config: { apiserver: {}, datastore: { type: "external" } }, kubernetes: false };
  expect(listPorts(neededPorts("control-plane", node("control-plane"), bare))).toBe(
    "7400 (k8sd), 7401 (k8sd, membership)",
  );
});
