import { describe, expect, test } from "vitest";
import { apiAddressesOf } from "../../../../src/core/config/api-addresses.ts";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { mergeClusterConfig } from "../../../../src/core/config/merge.ts";
import { type ClusterConfig, emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { joinTargetsOf } from "../../../../src/core/ledger/member-addresses.ts";

const usual = applyDefaults(emptyClusterConfig());
const set = (change: Partial<ClusterConfig>, before: ClusterConfig = usual) =>
  mergeClusterConfig(before, { ...emptyClusterConfig(), ...change });

describe("the addresses of the API", () => {
  test("are normalized, with the load balancer first", () => {
    const config = set({ api: { "virtual-ip": "FD00:0::64", address: "K8s.Example.com." } });
    expect(apiAddressesOf(config)).toEqual(["k8s.example.com", "fd00::64"]);
  });

  test.each([undefined, "", "none"])("are off with %j", (value) => {
    expect(apiAddressesOf(set({ api: { "virtual-ip": value, address: value } }))).toEqual([]);
  });

  test.each(["10.0.0.9/24", "10.0.0.9:6443", "k8s.example.com", "127.0.0.1", "224.0.0.18", "fe80::1", "10.0.0.9\n}"])(
    "reject the virtual IP %j",
    (value) => expect(() => set({ api: { "virtual-ip": value } })).toThrow("is no IP address"),
  );

  test.each(["https://k8s.example.com", "k8s.example.com:443", "*.example.com", "localhost"])(
    "reject the name %j",
    (address) => expect(() => set({ api: { address } })).toThrow("is no IP address or DNS name"),
  );

  test("keep the virtual IP out of the cluster's ranges, whichever is set first", () => {
    const api = { "virtual-ip": "10.0.0.15" };
    const pool = { "load-balancer": { ranges: [{ start: "10.0.0.10", stop: "10.0.0.20" }] } };
    expect(() => set({ api }, set(pool))).toThrow("of load-balancer.cidrs");
    expect(() => set(pool, set({ api }))).toThrow("of load-balancer.cidrs");
    expect(() => set({ api: { "virtual-ip": "10.1.2.3" } })).toThrow("of pod-cidr");
    expect(() => set({ api: { "virtual-ip": "10.152.183.9" } })).toThrow("of service-cidr");
  });

  test("follow the control planes' own addresses in a join token", () => {
    const members = ["10.0.0.1", "10.0.0.2"].map((ip) => ({ addresses: [ip], k8sdAddress: `${ip}:6400` }));
    const addresses = ["10.0.0.1:6400", "10.0.0.2:6400"];
    expect(joinTargetsOf(usual, members)).toEqual({ addresses });
    const config = set({ api: { "virtual-ip": "10.0.0.9", address: "lb.example.com" } });
    expect(joinTargetsOf(config, members)).toEqual({ addresses, fallbacks: ["lb.example.com:6400", "10.0.0.9:6400"] });
  });
});
