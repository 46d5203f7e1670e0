import type { BootstrapConfig, UserFacingClusterConfig } from "@k8sd/api-types";
import {
  type LaunchFile,
  type Problem,
  readLaunchFile,
  scalarAsBoolean,
  unusedLaunchKeys,
} from "@k8sd/k8sd/core/config/user-files.ts";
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
  /** The same for workers alone. */
  readonly workerToken: string;
  /** Settings without a meaning here. */
  readonly ignored: readonly string[];
  /** Accepted, but probably not what the author meant. */
  readonly warnings: readonly string[];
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

const features: ReadonlyMap<string, keyof UserFacingClusterConfig> = new Map(
  Object.entries({ dns: "dns", ingress: "ingress", "metrics-server": "metrics-server", ...renamedAddons } as const),
);
const tokenKeys = ["persistentClusterToken", "persistentWorkerToken"] as const;

/** Translates the documents of a launch configuration. @throws CliError */
export function readLaunchConfiguration(text: string): Launch {
  const readings = readLaunchFile(text);
  const [problem] = readings.flatMap(({ problems }) => problems);
  if (problem !== undefined) throw invalid(describe(problem));
  const file = merge(readings.flatMap(({ value }) => value ?? []));
  if (Object.keys(file).length === 0) throw invalid("it is empty");
  const { version = "0.1.0", addons = [], extraCNIEnv = {} } = file;
  if (!/^0\.[12](\.\d+)?$/.test(version))
    throw invalid(`its version is ${JSON.stringify(version)}, not 0.1.0 to 0.2.0`);
  const tokens = tokensOf(file);
  const join = file.join && joinOf(file.join);
  const ranges = rangesOf(extraCNIEnv);
  const { settings, unused } = translateAddons(addons);
  const given = Object.entries(file).flatMap(([key, value]) => {
    const own = nodeKeys[key];
    return own === undefined ? [] : [{ key, own, value }];
  });
  const ofControlPlanes = [
    ...tokenKeys.filter((key) => file[key]),
    ...given.flatMap(({ key, own }) => (controlPlaneKeys.test(own) ? [key] : [])),
  ];
  return {
    // k8sd validates both.
    cluster: { ...settings, ...ranges },
    node: Object.fromEntries(given.map(({ own, value }) => [own, value])),
    join,
    ...(join?.worker ? { token: "", workerToken: "" } : tokens),
    ignored: [
      ...unused,
      ...unusedLaunchKeys.filter((key) => key in file),
      ...Object.keys(extraCNIEnv).flatMap((key) => (rangeKeys.test(key) ? [] : [`extraCNIEnv.${key}`])),
      ...(join?.worker ? ofControlPlanes.map((key) => `${key} of a worker`) : []),
      // The cluster has its features and ranges already.
      ...(join !== undefined && addons.length > 0 ? ["addons of a joining node"] : []),
      ...(join !== undefined && Object.keys(ranges).length > 0 ? ["ranges of a joining node"] : []),
    ],
    warnings: readings.flatMap(({ warnings }) => warnings.map(describe)),
  };
}

function tokensOf(file: LaunchFile): Pick<Launch, "token" | "workerToken"> {
  const weak = tokenKeys.find((key) => file[key] && !tokenPattern.test(file[key]));
  if (weak !== undefined) throw invalid(`${weak} needs 32 to 256 characters without spaces and slashes`);
  const { persistentClusterToken: token = "", persistentWorkerToken: workerToken = "" } = file;
  if (token !== "" && token === workerToken)
    throw invalid(`${tokenKeys.join(" and ")} must differ, or workers could join as control planes`);
  return { token, workerToken };
}

function translateAddons(addons: NonNullable<LaunchFile["addons"]>): { settings: BootstrapConfig; unused: string[] } {
  const config: Record<string, unknown> = { network: { enabled: true }, dns: { enabled: true } };
  const unused: string[] = [];
  let isOpen = false;
  for (const { name, disable = false, args = [] } of addons) {
    if (!name) throw invalid("an entry of addons has no name");
    const feature = features.get(name);
    const values = args.flatMap((arg) => arg.split(/[\s,]+/)).filter((value) => value !== "");
    const takesArguments = feature === "load-balancer";
    if (name === "rbac") isOpen = disable;
    else if (feature === undefined) unused.push(`addon ${name}`);
    else config[feature] = { enabled: !disable, ...(takesArguments ? { cidrs: values } : {}) };
    if (feature !== undefined && !takesArguments && values.length > 0) unused.push(`arguments of addon ${name}`);
  }
  return { settings: { "cluster-config": config, ...(isOpen ? { "disable-rbac": true } : {}) }, unused };
}

const rangeKeys = /^IPv[46]_(SUPPORT|CLUSTER_CIDR|SERVICE_CIDR)$/i;
/** MicroK8s' ranges for a family without given ones. */
const defaultRanges = {
  IPv4: { CLUSTER: "10.1.0.0/16", SERVICE: "10.152.183.0/24" },
  IPv6: { CLUSTER: "fd01::/64", SERVICE: "fd98::/108" },
} as const;

/** Without IPv6 and given ranges, k8sd chooses free ones. */
function rangesOf(environment: NonNullable<LaunchFile["extraCNIEnv"]>): BootstrapConfig {
  const read = (name: string) =>
    Object.entries(environment).findLast(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
  const supports = (family: string): boolean => {
    const text = read(`${family}_SUPPORT`);
    // Environment variables are text, so quotes are right here.
    const value = text ? scalarAsBoolean(text) : family === "IPv4";
    if (value !== undefined) return value;
    throw invalid(`extraCNIEnv.${family}_SUPPORT is ${JSON.stringify(text)}, not true or false`);
  };
  const families = (["IPv4", "IPv6"] as const).filter(supports);
  if (families.length === 0) throw invalid("extraCNIEnv supports neither IPv4 nor IPv6");
  const range = (key: string, kind: "CLUSTER" | "SERVICE") => {
    const given = (family: string) => read(`${family}_${kind}_CIDR`);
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
function merge(documents: readonly LaunchFile[]): LaunchFile {
  const merged: Record<string, unknown> = {};
  for (const [key, value] of documents.flatMap((document) => Object.entries(document))) {
    const before = merged[key];
    if (Array.isArray(before) && Array.isArray(value)) merged[key] = [...before, ...value];
    else merged[key] = isMap(before) && isMap(value) ? { ...before, ...value } : value;
  }
  return merged;
}

function joinOf({ url, worker = false }: NonNullable<LaunchFile["join"]>): Launch["join"] {
  if (!url) throw invalid("join has no url");
  return { url, worker };
}

function isMap(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function describe({ at, message, remedy }: Problem): string {
  return `${at === undefined ? "" : `line ${at.line}: `}${message}. ${remedy}`;
}

function invalid(reason: string): CliError {
  return new CliError(`Error: Cannot read the launch configuration: ${reason}${/[.?]$/.test(reason) ? "" : "."}\n`);
}
