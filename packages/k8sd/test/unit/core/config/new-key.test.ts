import { bootstrapConfig, type ConfigKeyDeclaration, userFacingClusterConfig, valueAt } from "@k8sd/api-types";
import { describe, expect, test, vi } from "vitest";
import { applyDefaults, applyNewClusterDefaults } from "../../../../src/core/config/defaults.ts";
import { configDifferences, withoutChange } from "../../../../src/core/config/differences.ts";
import { fromBootstrap } from "../../../../src/core/config/from-bootstrap.ts";
import { mergeClusterConfig } from "../../../../src/core/config/merge.ts";
import { storedKeys } from "../../../../src/core/config/stored-keys.ts";
import { type ClusterConfig, clusterConfig, withAllSections } from "../../../../src/core/config/types.ts";
import { effectiveConfig, fromUserFacing } from "../../../../src/core/config/user-facing.ts";
import { readNodeRecord } from "../../../../src/core/node/stored-node.ts";

vi.mock(import("../../../../../api-types/src/config-keys.ts"), async (original) => {
  const { configKeys } = await original();
  const added: Record<string, ConfigKeyDeclaration> = {
    "example.port": { type: "integer", default: 8000, meaning: "a key in a new section" },
    level: { type: "string", default: "off", newClusterDefault: "on", stored: "example.level", meaning: "a plain key" },
  };
  return { configKeys: { ...configKeys, ...added } };
});

const bootstrapped = (keys: object): ClusterConfig =>
  applyNewClusterDefaults(fromBootstrap(bootstrapConfig.parse({ "cluster-config": keys })).cluster);

/** As a release without the two keys stored it. */
const older: ClusterConfig = JSON.parse(JSON.stringify({ ...bootstrapped({}), example: undefined }));

describe("a key that is only declared", () => {
  test("is checked in requests", () => {
    expect(userFacingClusterConfig.safeParse({ example: { port: 1 }, level: "on" }).success).toBe(true);
    expect(userFacingClusterConfig.safeParse({ example: { port: "1" } }).success).toBe(false);
    expect(userFacingClusterConfig.safeParse({ example: { level: "on" } }).success).toBe(false);
  });

  test("is stored at a bootstrap, with the default for new clusters", () => {
    const stored = clusterConfig.parse(JSON.parse(JSON.stringify(bootstrapped({ example: { port: 1 } }))));
    expect(valueAt(stored, "example")).toEqual({ port: 1, level: "on" });
    expect(effectiveConfig(stored)).toMatchObject({ example: { port: 1 }, level: "on" });
    expect(effectiveConfig(bootstrapped({ level: "off" }))).toMatchObject({ level: "off" });
  });

  test("has its plain default in an older cluster", () => {
    const { config } = readNodeRecord({ config: older });
    expect(valueAt(config, "example")).toEqual({});
    expect(valueAt(applyDefaults(config), "example")).toEqual({ port: 8000, level: "off" });
    expect(effectiveConfig(config)).toMatchObject({ example: { port: 8000 }, level: "off" });
  });

  test("can be changed in an older cluster, and the change reverted", () => {
    const before = withAllSections(older);
    const after = mergeClusterConfig(before, fromUserFacing(userFacingClusterConfig.parse({ level: "on" })));
    expect(configDifferences(before, after)).toEqual([{ key: "level", old: "off", new: "on" }]);
    expect(withoutChange(after, { before, after })).toEqual(before);
  });
});

describe("the stored keys", () => {
  test("each have a place of their own in a section", () => {
    const paths = storedKeys.map(([path]) => path);
    expect(paths).toEqual([...new Set(paths)]);
    expect(paths.filter((path) => path.split(".").length !== 2)).toEqual(["annotations"]);
  });
});
