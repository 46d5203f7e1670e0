import { describe, expect, test } from "vitest";
import type { ClusterConfig } from "../../../../src/core/config/types.ts";
import { refuseForeignNames } from "../../../../src/subsystems/certificates/claimed-names.ts";

const node = (name: string, address: string) =>
  ({
    id: name,
    name,
    role: name.startsWith("n") ? "control-plane" : "worker",
    state: "active",
    publicKeyFingerprint: name,
    addresses: [address],
    k8sdAddress: `${address}:6400`,
  }) as const;

const config = {
  kubelet: { "cluster-domain": "example.local" },
  network: { "service-cidr": "10.152.183.0/24" },
  apiserver: { "extra-sans": ["API.example.org", "10.0.0.11"] },
  api: { "virtual-ip": "10.0.0.100", address: "lb.example.org" },
} as ClusterConfig;
const members = [node("n1", "10.0.0.1"), node("n2", "10.0.0.2"), node("w1", "10.0.0.11"), node("w2", "10.0.0.12")];
const silent = () => ({ silentSince: "2026-08-20T10:00:00Z" });

describe("refuseForeignNames", () => {
  test.each([
    ["w3", "10.0.0.2", "cannot use the address of n2"],
    ["10.0.0.2", "10.0.0.13", "cannot use the address of n2"],
    ["api.example.org", "10.0.0.13", "the API server uses api.example.org"],
    ["lb.example.org", "10.0.0.13", "the API server uses lb.example.org"],
    ["w3", "10.0.0.100", "10.0.0.100 is the virtual IP"],
    ["of-n2.example.org", "10.0.0.13", "the API server uses of-n2.example.org"],
    ["kubernetes.default.svc.example.local", "10.0.0.13", "the API server uses kubernetes."],
  ])("rejects a worker %s at %s, also while control planes are silent", (name, address, text) => {
    const inUse = { config, members, served: ["of-n2.example.org"], contact: silent };
    expect(() => refuseForeignNames(node(name, address), inUse)).toThrow(text);
  });

  test("gives no worker an address in the Pod range, but renews for a worker behind NAT", () => {
    const inUse = { config: { ...config, network: { "pod-cidr": "10.1.0.0/16" } }, members };
    const home = node("home", "10.1.9.1");
    expect(() => refuseForeignNames(home, inUse)).toThrow("10.1.9.1 is in the range of the cluster's Pods");
    refuseForeignNames(home, { ...inUse, members: [...members, home] });
  });

  test("renews for an address that another worker or a load balancer has too, but not a control plane", () => {
    const own = node("w1", "10.0.0.11");
    refuseForeignNames(own, { config, members: [...members, node("w3", "10.0.0.11")] });
    expect(() => refuseForeignNames(own, { config, members: [...members, node("n3", "10.0.0.11")] })).toThrow("of n3");
  });
});
