import type { ArgumentEdit, UserFacingClusterConfig } from "@k8sd/api-types";
import { allConfigKeys, splitPath, valueAt } from "@k8sd/api-types/config-shape.ts";
import { messageOf } from "../terminal/cli-error.ts";
import { parseMap, valueTypes } from "./parse-config-value.ts";

/** Reads `args.COMPONENT+=…` and `args.COMPONENT-=…`. @returns undefined for another key @throws Error with the reason */
export function argumentEditOf(option: string): ArgumentEdit | undefined {
  const [, component, sign, text = ""] = /^args\.([^=]+?)([+-]?)=(.*)$/s.exec(option) ?? [];
  if (component === undefined) return undefined;
  if (sign === "") throw new Error(`write args.${component}+= to add arguments, or args.${component}-= to remove them`);
  return { component, action: sign === "+" ? "add" : "remove", arguments: text };
}

/** Applies a `key=value` to the configuration. @throws Error with the reason */
export function setOption(config: UserFacingClusterConfig, option: string): UserFacingClusterConfig {
  const end = option.indexOf("=");
  if (end === -1) throw new Error("option not in <key>=<value> format");
  const path = option.slice(0, end);
  const text = option.slice(end + 1);
  const key = allConfigKeys.find((known) => known.path === path);
  if (key === undefined) throw new Error(`unknown option key ${JSON.stringify(path)}`);
  if (key.type === "annotations") {
    const annotations = { ...config.annotations, ...parseMap(text) };
    return Object.keys(annotations).length === 0 ? config : { ...config, annotations };
  }
  try {
    return withValue(config, path, valueTypes[key.type].parse(text));
  } catch (error) {
    throw new Error(`invalid option ${JSON.stringify(option)}: ${messageOf(error)}`);
  }
}

function withValue(config: UserFacingClusterConfig, path: string, value: unknown): UserFacingClusterConfig {
  const [first, name] = splitPath(path);
  return { ...config, [first]: name === undefined ? value : { ...(valueAt(config, first) as object), [name]: value } };
}
