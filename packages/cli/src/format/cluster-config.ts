import type { UserFacingClusterConfig } from "@k8sd/api-types";
import { allConfigKeys, type ConfigKey, nestPaths, splitPath, valueAt } from "@k8sd/api-types/config-shape.ts";
import { valueTypes } from "../input/parse-config-value.ts";
import type { Output } from "./output.ts";
import { formatYaml, type YamlValue } from "./yaml.ts";

/** Returns undefined for a key that is not set. */
type Lookup = (key: ConfigKey) => YamlValue | undefined;

const lookupIn =
  (config: UserFacingClusterConfig): Lookup =>
  (key) =>
    (valueAt(config, key.path) as YamlValue | null | undefined) ?? undefined;

/**
 * @param path `section`, `section.name`, `annotations.KEY`, or "" for all keys but the hidden ones
 * @returns undefined for an unknown key
 */
export function configOutput(config: UserFacingClusterConfig, path: string): Output | undefined {
  const given = lookupIn(config);
  const shown: Lookup = (key) => given(key) ?? (key.nullable ? key.default : undefined);
  if (path === "") {
    const listed: Lookup = (key) => (key.hidden ? undefined : shown(key));
    const yaml = () => configYaml(listed);
    return { plain: () => formatYaml(yaml()), json: () => configJson(listed), yaml };
  }
  const [first, name] = splitPath(path);
  if (first === "annotations") {
    const { annotations = {} } = config;
    if (name === undefined) return mapOutput(annotations);
    return leafOutput(Object.hasOwn(annotations, name) ? annotations[name] : undefined, "");
  }
  const leaf = allConfigKeys.find((key) => key.path === path);
  if (leaf !== undefined) return leafOutput(shown(leaf), valueTypes[leaf.type].unset);
  const section = allConfigKeys.filter((key) => key.path.startsWith(`${path}.`));
  if (section.length === 0) return undefined;
  return mapOutput(nestPaths(section.map((key) => [key.path.slice(path.length + 1), shown(key)])));
}

function mapOutput(values: YamlValue): Output {
  return { plain: () => formatYaml(values), json: () => values, yaml: () => values };
}

/** Includes empty sections, and null for a nullable key that is not set, at the end of its section. */
function configJson(valueOfKey: Lookup): object {
  const unset = allConfigKeys.filter((key) => key.nullable && valueOfKey(key) === undefined);
  return nestPaths([
    ...allConfigKeys.map((key) => [key.path, valueOfKey(key)] as const),
    ...unset.map((key) => [key.path, null] as const),
  ]);
}

/** Omits empty sections. */
function configYaml(valueOfKey: Lookup): YamlValue {
  return nestPaths(
    allConfigKeys.map((key) => [key.path, valueOfKey(key)]),
    (section) => (Object.keys(section).length === 0 ? undefined : section),
  );
}

function leafOutput(value: YamlValue | undefined, unset: YamlValue): Output {
  const known = value ?? unset;
  return {
    plain: () => (Array.isArray(known) ? `[${known.join(" ")}]` : String(known)),
    // Only JSON has null for a list that is not set.
    json: () => value ?? (Array.isArray(unset) ? null : unset),
    yaml: () => known,
  };
}

/** @param config the keys of the command */
export function setOutput(config: UserFacingClusterConfig): Output {
  return {
    plain: () => "Configuration updated.",
    json: () => ({ "cluster-config": configJson(lookupIn(config)) }),
    yaml: () => ({ "cluster-config": configYaml(lookupIn(config)) }),
  };
}
