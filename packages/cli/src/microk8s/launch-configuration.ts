import type { BootstrapConfig, UserFacingClusterConfig } from "@k8sd/api-types";
import { readDocuments } from "@k8sd/k8sd/core/config/user-files.ts";
import { tokenPattern } from "@k8sd/lib/token-proof.ts";
import { CliError } from "../terminal/cli-error.ts";
import { renamedAddons } from "./addons.ts";

/** What a launch configuration of MicroK8s asks for, in terms of k8sd. */
export interface Launch {
  /** Settings of a new cluster. */
  readonly cluster: BootstrapConfig;
  /** Settings of this node alone; valid for a join too. */
  readonly node: BootstrapConfig;
  readonly join: { readonly url: string; readonly worker: boolean } | undefined;
  /** A token with which other machines join this one; "" for none. */
  readonly token: string;
  /** Settings without a meaning here. */
  readonly ignored: readonly string[];
}

const nodeKeys: Readonly<Record<string, keyof BootstrapConfig>> = {
  extraSANs: "extra-sans",
  extraConfigFiles: "extra-node-config-files",
  extraKubeletArgs: "extra-node-kubelet-args",
  extraKubeProxyArgs: "extra-node-kube-proxy-args",
  extraContainerdArgs: "extra-node-containerd-args",
  extraKubeAPIServerArgs: "extra-node-kube-apiserver-args",
  extraKubeControllerManagerArgs: "extra-node-kube-controller-manager-args",
  extraKubeSchedulerArgs: "extra-node-kube-scheduler-args",
};
/** A worker has no control plane to configure. */
const controlPlaneKeys = /^extra-(sans|node-kube-(apiserver|controller-manager|scheduler)-args)$/;

const features: Readonly<Record<string, keyof UserFacingClusterConfig>> = {
  dns: "dns",
  ingress: "ingress",
  "metrics-server": "metrics-server",
  ...renamedAddons,
};

type Fields = Readonly<Record<string, unknown>>;

/** Translates the documents of a launch configuration. @throws CliError */
export function readLaunchConfiguration(text: string): Launch {
  const { values, problem } = readDocuments(text);
  if (problem !== undefined) {
    const { at, message, remedy } = problem;
    throw invalid(`${at === undefined ? "" : `line ${at.line}: `}${message}. ${remedy.replace(/\.$/, "")}`);
  }
  const fields = merge(values.map((value) => fieldsOf(value ?? {}, "the file")));
  if (Object.keys(fields).length === 0) throw invalid("it is empty");
  const { version = "0.1.0", addons = [], join: wanted, persistentClusterToken, extraCNIEnv = {}, ...rest } = fields;
  if (!/^0\.[12]\.\d+$/.test(String(version)))
    throw invalid(`its version is ${JSON.stringify(version)}, not 0.1.0 to 0.2.0`);
  if (!Array.isArray(addons)) throw invalid("addons is not a list");
  const token = String(persistentClusterToken ?? "");
  if (token !== "" && !tokenPattern.test(token))
    throw invalid("persistentClusterToken needs 32 to 256 characters without spaces and slashes");

  const config: Record<string, unknown> = { network: { enabled: true }, dns: { enabled: true } };
  const ignored: string[] = [];
  let isOpen = false;
  for (const addon of addons) {
    const { name, disable = false, args = [] } = fieldsOf(addon, "an entry of addons");
    const feature = features[String(name)];
    const takesArguments = feature === "load-balancer";
    if (name === "rbac") isOpen = disable === true;
    else if (feature === undefined) ignored.push(`addon ${name}`);
    else config[feature] = { enabled: disable !== true, ...(takesArguments ? { cidrs: args } : {}) };
    if (feature !== undefined && !takesArguments && String(args ?? "") !== "")
      ignored.push(`arguments of addon ${name}`);
  }
  const node: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(rest)) {
    const own = nodeKeys[key];
    if (own === undefined) ignored.push(key);
    else node[own] = key.endsWith("Args") && isMap(value) ? asTexts(value) : value;
  }
  const network = fieldsOf(extraCNIEnv ?? {}, "extraCNIEnv");
  ignored.push(...Object.keys(network).flatMap((key) => (rangeKeys.test(key) ? [] : [`extraCNIEnv.${key}`])));
  const join = wanted === undefined ? undefined : joinOf(fieldsOf(wanted, "join"));
  if (join?.worker && token !== "") ignored.push("persistentClusterToken of a worker");
  if (join?.worker) {
    const unused = Object.keys(rest).filter((key) => controlPlaneKeys.test(nodeKeys[key] ?? ""));
    ignored.push(...unused.map((key) => `${key} of a worker`));
  }
  // The cluster has its features and ranges already.
  if (join !== undefined && addons.length > 0) ignored.push("addons of a joining node");
  if (join !== undefined && Object.keys(rangesOf(network)).length > 0) ignored.push("ranges of a joining node");
  return {
    // k8sd validates both.
    cluster: { "cluster-config": config, ...rangesOf(network), ...(isOpen ? { "disable-rbac": true } : {}) },
    node,
    join,
    token: join?.worker ? "" : token,
    ignored,
  };
}

/** YAML reads `--max-pods: 250` as a number. */
function asTexts(values: Fields): Fields {
  const asText = (value: unknown) => (typeof value === "number" || typeof value === "boolean" ? String(value) : value);
  return Object.fromEntries(Object.entries(values).map(([key, value]) => [key, asText(value)]));
}

const rangeKeys = /^IPv[46]_(SUPPORT|CLUSTER_CIDR|SERVICE_CIDR)$/;
/** MicroK8s' ranges for a family without given ones. */
const defaultRanges = {
  IPv4: { CLUSTER: "10.1.0.0/16", SERVICE: "10.152.183.0/24" },
  IPv6: { CLUSTER: "fd01::/64", SERVICE: "fd98::/108" },
} as const;

/** Without IPv6 and given ranges, k8sd chooses free ones. */
function rangesOf(network: Fields): BootstrapConfig {
  const supports = (family: string) => String(network[`${family}_SUPPORT`] ?? family === "IPv4") === "true";
  const families = (["IPv4", "IPv6"] as const).filter(supports);
  const range = (key: string, kind: "CLUSTER" | "SERVICE") => {
    const given = (family: string) => network[`${family}_${kind}_CIDR`];
    if (!supports("IPv6") && !given("IPv4")) return {};
    return { [key]: families.map((family) => given(family) || defaultRanges[family][kind]).join(",") };
  };
  return { ...range("pod-cidr", "CLUSTER"), ...range("service-cidr", "SERVICE") };
}

/** The settings that a joining node can have. */
export function joinSettings({ node }: Launch, isWorker: boolean): BootstrapConfig {
  if (!isWorker) return node;
  return Object.fromEntries(Object.entries(node).filter(([key]) => !controlPlaneKeys.test(key)));
}

/** MicroK8s applies one document after the other: lists and maps grow, and of other values the last one stays. */
function merge(documents: readonly Fields[]): Fields {
  const merged: Record<string, unknown> = {};
  for (const [key, value] of documents.flatMap((document) => Object.entries(document))) {
    const before = merged[key];
    if (Array.isArray(before) && Array.isArray(value)) merged[key] = [...before, ...value];
    else merged[key] = isMap(before) && isMap(value) ? { ...before, ...value } : value;
  }
  return merged;
}

function joinOf({ url, worker = false }: Fields): Launch["join"] {
  if (typeof url !== "string") throw invalid("join has no url");
  return { url, worker: worker === true };
}

function isMap(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function fieldsOf(value: unknown, what: string): Fields {
  if (isMap(value)) return value;
  throw invalid(`${what} is not a map of settings`);
}

function invalid(reason: string): CliError {
  return new CliError(`Error: Cannot read the launch configuration: ${reason}.\n`);
}
