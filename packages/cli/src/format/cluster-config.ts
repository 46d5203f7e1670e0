import type { UserFacingClusterConfig } from "@k8sd/api-types";
import { type ConfigSection, configSections, splitKey } from "../input/config-keys.ts";
import type { Output } from "./output.ts";
import { formatYaml, type YamlValue } from "./yaml.ts";

type Values = Readonly<Record<string, YamlValue | undefined>>;

/** @param key `section`, `section.name`, or "" for all keys. @returns undefined for a key that `k8s get` does not show */
export function configOutput(config: UserFacingClusterConfig, key: string): Output | undefined {
  const shown = {
    ...config,
    network: { ...config.network, "kube-proxy-enabled": config.network?.["kube-proxy-enabled"] ?? true },
    "metrics-server": {},
    "cloud-provider": undefined,
    annotations: undefined,
  };
  if (key === "") {
    const yaml = () => configYaml(shown);
    return { plain: () => formatYaml(yaml()), json: () => configJson(shown), yaml };
  }
  const { section, name } = splitKey(key);
  if (section === undefined || section.name === "metrics-server") return undefined;
  const values = sectionValues(shown, section);
  if (name === undefined) return { plain: () => formatYaml(values), json: () => values, yaml: () => values };
  const leaf = section.keys.find((known) => known.name === name);
  return leaf && leafOutput(values[name], leaf.type.unset);
}

/** Includes empty sections, and null for an unset `kube-proxy-enabled`. */
function configJson(config: UserFacingClusterConfig): object {
  const sections = configSections.map((section) => {
    const values = sectionValues(config, section);
    return [
      section.name,
      section.name === "network" ? { ...values, "kube-proxy-enabled": values["kube-proxy-enabled"] ?? null } : values,
    ];
  });
  return {
    ...Object.fromEntries(sections),
    "cloud-provider": config["cloud-provider"],
    annotations: config.annotations,
  };
}

/** Omits empty sections. */
function configYaml(config: UserFacingClusterConfig): YamlValue {
  const sections = configSections
    .map((section) => [section.name, sectionValues(config, section)] as const)
    .filter(([, values]) => Object.keys(values).length > 0);
  return {
    ...Object.fromEntries(sections),
    "cloud-provider": config["cloud-provider"],
    annotations: config.annotations,
  };
}

/** Keys that are set, in the order of output. */
function sectionValues(config: UserFacingClusterConfig, { name, keys }: ConfigSection): Values {
  const section: Values = config[name] ?? {};
  return Object.fromEntries(keys.flatMap((key) => (section[key.name] == null ? [] : [[key.name, section[key.name]]])));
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
    json: () => ({ "cluster-config": configJson(config) }),
    yaml: () => ({ "cluster-config": configYaml(config) }),
  };
}
