import type { UserFacingClusterConfig } from "@k8sd/api-types";
import { messageOf } from "../terminal/cli-error.ts";
import { flag, integer, list, parseMap, text, type ValueType } from "./parse-config-value.ts";

type Sections = Required<Omit<UserFacingClusterConfig, "cloud-provider" | "annotations">>;
type SectionName = keyof Sections;
type Keys<S extends SectionName> = {
  readonly [K in keyof Sections[S]]-?: ValueType<NonNullable<Sections[S][K]>>;
};

/** All sections and keys in the order of output. The type requires every key of the API. */
const sections: { readonly [S in SectionName]: Keys<S> } = {
  network: { enabled: flag, "kube-proxy-enabled": { ...flag, unset: true }, encryption: text },
  dns: { enabled: flag, "cluster-domain": text, "service-ip": text, "upstream-nameservers": list },
  ingress: { enabled: flag, "default-tls-secret": text, "enable-proxy-protocol": flag },
  "load-balancer": {
    enabled: flag,
    cidrs: list,
    "l2-mode": flag,
    "l2-interfaces": list,
    "bgp-mode": flag,
    "bgp-local-asn": integer,
    "bgp-peer-address": text,
    "bgp-peer-asn": integer,
    "bgp-peer-port": integer,
  },
  "local-storage": { enabled: flag, "local-path": text, "reclaim-policy": text, default: flag },
  gateway: { enabled: flag },
  "metrics-server": { enabled: flag },
};

export interface ConfigSection {
  readonly name: SectionName;
  readonly keys: readonly { readonly name: string; readonly type: ValueType<string | number | boolean | string[]> }[];
}

export const configSections: readonly ConfigSection[] = (Object.keys(sections) as SectionName[]).map((name) => ({
  name,
  keys: Object.entries<ConfigSection["keys"][number]["type"]>(sections[name]).map(([key, type]) => ({
    name: key,
    type,
  })),
}));

/** Splits `dns.cluster-domain` into section and name. An unknown section is undefined. */
export function splitKey(key: string): {
  readonly section: ConfigSection | undefined;
  readonly name: string | undefined;
} {
  const [first, name] = key.split(/\.(.*)/s);
  return { section: configSections.find((section) => section.name === first), name };
}

/** Applies a `key=value` to the configuration. @throws Error with the reason */
export function setOption(config: UserFacingClusterConfig, option: string): UserFacingClusterConfig {
  const end = option.indexOf("=");
  if (end === -1) throw new Error("option not in <key>=<value> format");
  const key = option.slice(0, end);
  const value = option.slice(end + 1);
  if (key === "cloud-provider") return { ...config, [key]: value };
  if (key === "annotations") {
    const annotations = { ...config.annotations, ...parseMap(value) };
    return Object.keys(annotations).length === 0 ? config : { ...config, annotations };
  }
  const { section, name } = splitKey(key);
  const leaf = section?.keys.find((known) => known.name === name);
  if (section === undefined || leaf === undefined) throw new Error(`unknown option key ${JSON.stringify(key)}`);
  try {
    return { ...config, [section.name]: { ...config[section.name], [leaf.name]: leaf.type.parse(value) } };
  } catch (error) {
    throw new Error(`invalid option ${JSON.stringify(option)}: ${messageOf(error)}`);
  }
}
