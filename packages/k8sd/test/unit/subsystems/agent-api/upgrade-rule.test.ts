import { describe, expect, test } from "vitest";
import { changesOf, upgradeTarget } from "../../../../src/subsystems/agent-api/change-cluster.ts";
import { readCluster } from "../../../../src/subsystems/agent-api/cluster-object.ts";
import { toAgentError } from "../../../../src/subsystems/agent-api/errors.ts";
import { refuseUpgrade } from "../../../../src/subsystems/agent-api/upgrade-rule.ts";

describe("an upgrade", () => {
  test.each([
    ["1.23.2", "1.23.4"],
    ["1.23.2", "1.24.0"],
    ["1.23.2", "1.24.1"],
    ["1.23.2", "1.24.99"],
    ["v1.26.5", "1.26.6"],
    ["1.26.5", "v1.27.0+"],
    ["1.27.0-rc.1", "1.27.0"],
  ])("from %s to %s is allowed", (current, target) => {
    expect(refuseUpgrade(current, target)).toBeUndefined();
  });

  test.each([
    ["1.23.2", "1.23.2", /already/],
    ["1.23.2", "1.23.1", /older version/],
    ["1.23.2", "1.22.9", /older version/],
    ["1.23.2", "1.25.0", /skip a minor version/],
    ["1.23.2", "2.0.0", /major/],
    ["1.23.2", "latest", /no version/],
  ])("from %s to %s is refused", (current, target, why) => {
    expect(refuseUpgrade(current, target)?.reason).toMatch(why);
  });
});

const current = {
  version: "v1.36.3",
  clusterType: "kubeadm",
  podSubnet: "10.1.0.0/16",
  cniName: "k8sd",
  cniVersion: "1.0.0",
};
const read = (spec: object) => readCluster(JSON.stringify({ spec }));
const fieldsOf = (change: () => unknown): readonly string[] => {
  try {
    change();
  } catch (error) {
    return toAgentError(error, "").fields.map(({ field }) => field);
  }
  return [];
};

describe("a changed object", () => {
  test("changes only the values that differ", () => {
    const same = { version: "1.36.3", networking: { podSubnet: "10.1.0.0/16" } };
    expect(changesOf(read({ ...same, disableWorkloads: true }), current)).toEqual({ disableWorkloads: true });
  });

  test("changes nothing when it is what was answered, or the manifest of the creation", () => {
    const registry = { privateRegistryFQDN: "r.example", registryAuth: { isAuthRequired: true, username: "ann" } };
    const known = { ...current, clusterRuntime: { clusterCri: registry } };
    const auth = { ...registry.registryAuth, password: "secret" };
    const clusterCri = { skipTls: false, ...registry, registryAuth: auth, privateRegistryEndpoints: [] };
    const manifest = { clusterRuntime: { customiseClusterRuntime: false, clusterCri } };
    expect(changesOf(read(manifest), known)).toEqual({});
    expect(changesOf(read({ clusterRuntime: known.clusterRuntime }), known)).toEqual({});
  });

  test("cannot change what was decided at the creation, nor the network", () => {
    const spec = { networking: { podSubnet: "10.9.0.0/16", clusterCni: { name: "calico" } }, version: "1.36.4" };
    expect(fieldsOf(() => changesOf(read(spec), current))).toEqual([
      "spec.version",
      "spec.networking.podSubnet",
      "spec.networking.clusterCni.name",
    ]);
  });

  test("upgrades the version and nothing else", () => {
    expect(upgradeTarget(read({ version: "1.37.0" }), current)).toBe("v1.37.0");
    const more = { version: "1.37.0", disableWorkloads: true };
    expect(fieldsOf(() => upgradeTarget(read(more), current))).toEqual(["spec.disableWorkloads"]);
    expect(fieldsOf(() => upgradeTarget(read({ clusterType: "kubeadm" }), current))).toEqual(["spec.version"]);
  });
});
