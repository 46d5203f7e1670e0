import { describe, expect, test } from "vitest";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { configDifferences, withoutChange } from "../../../../src/core/config/differences.ts";
import { mergeClusterConfig } from "../../../../src/core/config/merge.ts";
import { type ClusterConfig, emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { fromUserFacing } from "../../../../src/core/config/user-facing.ts";

const stored: ClusterConfig = applyDefaults({ ...emptyClusterConfig(), annotations: { a: "1", b: "2" } });
const merged = (change: Parameters<typeof fromUserFacing>[0], old = stored) =>
  mergeClusterConfig(old, fromUserFacing(change));

describe("configDifferences", () => {
  test("names the keys as users write them, with the old and new value", () => {
    const next = merged({
      dns: { "cluster-domain": "a.local", "service-ip": "10.152.183.10" },
      "cloud-provider": "",
      annotations: { a: "-", b: "3" },
    });
    expect(configDifferences(stored, next)).toEqual([
      { key: "dns.cluster-domain", old: "cluster.local", new: "a.local" },
      { key: "annotations.a", old: "1", new: undefined },
      { key: "annotations.b", old: "2", new: "3" },
      { key: "dns.service-ip", old: undefined, new: "10.152.183.10" },
      { key: "cloud-provider", old: undefined, new: "" },
    ]);
    expect(configDifferences(next, next)).toEqual([]);
  });
});

describe("withoutChange", () => {
  const after = merged({
    dns: { "cluster-domain": "a.local", "service-ip": "10.152.183.10" },
    annotations: { a: "-", c: "3" },
  });
  const change = { before: stored, after };

  test("restores the configuration", () => {
    expect(withoutChange(after, change)).toEqual(stored);
  });

  test("keeps later changes, also to the same keys", () => {
    const later = merged({ dns: { "cluster-domain": "b.local" }, ingress: { "default-tls-secret": "tls" } }, after);
    const left = withoutChange(later, change);
    expect(left).toEqual(merged({ dns: { "cluster-domain": "b.local" }, ingress: { "default-tls-secret": "tls" } }));
  });
});
