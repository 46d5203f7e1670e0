import { expect, test } from "vitest";
import { withDnsAddress } from "../../../../src/core/config/dns-address.ts";
import { mergeClusterConfig } from "../../../../src/core/config/merge.ts";
import { clusterConfig } from "../../../../src/core/config/types.ts";

const config = (values: object) => clusterConfig.parse(values);

test.each([
  ["10.152.183.0/24", "10.152.183.10"],
  ["10.43.0.0/16,fd98::/108", "10.43.0.10"],
  ["fd98::/108", "fd98::a"],
  ["10.0.0.0/29", "10.0.0.6"],
])("the cluster's DNS in %s has the address %s", (range, address) => {
  const resolved = withDnsAddress(config({ dns: { enabled: true }, network: { "service-cidr": range } }));
  expect(resolved.kubelet["cluster-dns"]).toBe(address);
});

test("the address is stored when DNS is enabled later, and a chosen one stays", () => {
  const before = config({ network: { "service-cidr": "10.152.183.0/24" } });
  const enabled = mergeClusterConfig(before, config({ dns: { enabled: true } }));
  expect(enabled.kubelet["cluster-dns"]).toBe("10.152.183.10");
  const chosen = mergeClusterConfig(
    before,
    config({ dns: { enabled: true }, kubelet: { "cluster-dns": "10.152.183.9" } }),
  );
  expect(chosen.kubelet["cluster-dns"]).toBe("10.152.183.9");
});

test("a cluster of an earlier version, which had no DNS, gets no address by another change", () => {
  const before = config({ dns: { enabled: true }, network: { "service-cidr": "10.152.183.0/24" } });
  const merged = mergeClusterConfig(before, config({ ingress: { "default-tls-secret": "a" } }));
  expect(merged.kubelet["cluster-dns"]).toBeUndefined();
});
