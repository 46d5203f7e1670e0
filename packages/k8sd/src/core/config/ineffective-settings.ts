import { isDeepStrictEqual } from "node:util";
import { allConfigKeys, type BootstrapConfig, nearest, valueAt } from "@k8sd/api-types";
import { annotation } from "./annotations.ts";
import { annotated, argumentsPrefix, clusterArguments, splitArguments } from "./arguments.ts";
import { applyDefaults } from "./defaults.ts";
import { isEncrypted } from "./encryption.ts";
import { type Problem, problem } from "./problems.ts";
import { routingMode } from "./routing.ts";
import { type ClusterConfig, type NodeConfig, nodeServices, type ResolvedClusterConfig } from "./types.ts";
import { toUserFacing } from "./user-facing.ts";

const known: readonly string[] = [...Object.values(annotation), ...nodeServices.map((name) => argumentsPrefix + name)];

const withoutVersion = (key: string): string => key.replace(/^(k8sd\/)?(v\d\w*\/)?/, "");

/** Finds annotations and arguments that have no effect in any cluster. Annotations outside of `k8sd/` are the user's own. */
export function annotationWarnings({ annotations = {} }: Pick<ClusterConfig, "annotations">): readonly Problem[] {
  const unknown = Object.keys(annotations).flatMap((key) => {
    const remedy = known.includes(key) ? undefined : remedyFor(key);
    const message = `annotations contains ${JSON.stringify(key)}, which has no effect`;
    return remedy === undefined ? [] : [problem("annotations", message, remedy, key)];
  });
  const repeated = annotated({ annotations }).flatMap(({ component, text }) => {
    const names = (splitArguments(text) ?? []).map(({ name }) => name);
    const key = argumentsPrefix + component;
    return [...new Set(names.filter((name, at) => names.indexOf(name) < at))].map((name) =>
      problem(
        "annotations",
        `the annotation ${key} repeats ${name}, and only the last value has an effect`,
        `Separate the values with commas, or give each a line in the file args/${component} on the nodes.`,
        key,
      ),
    );
  });
  return [...unknown, ...repeated];
}

/** Finds the arguments of the cluster that a node's own bootstrap or join file gives another value, as "--v of kubelet". */
export function overriddenArguments(
  config: Pick<ClusterConfig, "annotations">,
  { extraArgs }: Pick<NodeConfig, "extraArgs">,
): readonly string[] {
  const ofCluster = clusterArguments(config);
  return nodeServices.flatMap((service) =>
    Object.entries(ofCluster[service] ?? {}).flatMap(([name, value]) => {
      const own = extraArgs[service]?.[name];
      return own === undefined || own === value ? [] : [`${name} of ${service}`];
    }),
  );
}

function remedyFor(key: string): string | undefined {
  const [name, names] = [withoutVersion(key), known.map(withoutVersion)];
  const isOurs = key.startsWith("k8sd/");
  const meant = known[names.indexOf(isOurs ? (nearest(name, names) ?? "") : name)];
  if (meant !== undefined) return `Did you mean ${JSON.stringify(meant)}?`;
  if (!isOurs) return undefined;
  return name.startsWith("cilium/")
    ? "The built-in network is not Cilium. Remove it."
    : "This release does not know it. Remove it.";
}

interface Dependency {
  /** Beginnings of keys, with `annotations.` before an annotation. */
  readonly keys: readonly string[];
  /** Completes "has no effect while". */
  readonly condition: string;
  readonly remedy: string;
  holds(config: ResolvedClusterConfig): boolean;
}

const inAnnotations = (key: string): string => `annotations.${key}`;
const metallb = [annotation.bgpPeers, annotation.advertiseAllPools].map(inAnnotations);

type Feature = "network" | "ingress" | "load-balancer" | "local-storage" | "metrics-server";

function disabled(feature: Feature, keys: readonly string[]): Dependency {
  const remedy = `Run 'k8s enable ${feature}' to use it.`;
  return { keys, condition: `${feature} is disabled`, remedy, holds: (config) => !config[feature].enabled };
}

function modeOff(mode: "bgp-mode" | "l2-mode", keys: readonly string[]): Dependency {
  const [condition, remedy] = [`load-balancer.${mode} is false`, `Set load-balancer.${mode} to true to use it.`];
  return { keys, condition, remedy, holds: (config) => !config["load-balancer"][mode] };
}

/** The first one that holds for a key explains it. */
const dependencies: readonly Dependency[] = [
  disabled("load-balancer", ["load-balancer.", ...metallb]),
  modeOff("bgp-mode", ["load-balancer.bgp-", ...metallb]),
  modeOff("l2-mode", ["load-balancer.l2-interfaces"]),
  {
    keys: ["load-balancer.bgp-peer-"],
    condition: `the annotation ${annotation.bgpPeers} is set`,
    remedy: "Add the router to the annotation.",
    holds: ({ annotations }) => annotations?.[annotation.bgpPeers] !== undefined,
  },
  disabled("ingress", ["ingress.acme-"]),
  {
    keys: ["ingress.acme-server"],
    condition: "ingress.acme-email is empty",
    remedy: "Set ingress.acme-email to use it.",
    holds: ({ ingress }) => ingress["acme-email"] === "",
  },
  // The gateway shares the ingress's proxy.
  { ...disabled("ingress", ["ingress."]), holds: ({ ingress, gateway }) => !ingress.enabled && !gateway.enabled },
  {
    keys: ["oidc."],
    condition: "oidc.issuer is empty",
    remedy: "Set oidc.issuer to use it.",
    holds: ({ oidc }) => oidc.issuer === "",
  },
  disabled("local-storage", ["local-storage."]),
  disabled("metrics-server", [annotation.metricsServerRepository, annotation.metricsServerTag].map(inAnnotations)),
  disabled("network", [inAnnotations(annotation.tunnelPort)]),
  {
    ...disabled("network", ["network.routing"]),
    holds: (config) => routingMode(config) !== "auto" && !config.network.enabled,
  },
  {
    keys: ["network.routing"],
    condition: "WireGuard carries all packets between nodes",
    remedy: "Set network.routing to auto, or network.encryption to none.",
    holds: (config) => routingMode(config) !== "auto" && isEncrypted(config),
  },
  {
    keys: [inAnnotations(`${argumentsPrefix}etcd`), "extra-node-etcd-args"],
    condition: "the datastore is not k8sd's own etcd",
    remedy: "Choose etcd with datastore-type or 'k8s datastore migrate' to use it.",
    holds: ({ datastore }) => datastore.type !== "etcd",
  },
  {
    keys: ["etcd-ca-", "etcd-server-", "etcd-peer-", "etcd-apiserver-client-"],
    condition: "the datastore is external",
    remedy: "Use datastore-ca-crt, datastore-client-crt and datastore-client-key.",
    holds: ({ datastore }) => datastore.type === "external",
  },
  {
    keys: [inAnnotations(`${argumentsPrefix}kube-proxy`), "extra-node-kube-proxy-args"],
    condition: "kube-proxy does not run",
    remedy: "Set network.enabled or network.kube-proxy-enabled to true to use it.",
    holds: ({ network }) => !network.enabled && !network["kube-proxy-enabled"],
  },
];

const isEmpty = (value: unknown): boolean => !value || (typeof value === "object" && Object.keys(value).length === 0);

/**
 * Finds settings that another setting leaves without effect.
 * @param file the bootstrap file that the configuration comes from
 */
export function dormantSettings(config: ClusterConfig, file: BootstrapConfig = {}): readonly Problem[] {
  const [resolved, values] = [applyDefaults(config), toUserFacing(config)];
  const chosen = allConfigKeys.filter(({ path, default: usual, newClusterDefault }) => {
    const value = valueAt(values, path) ?? usual;
    return !path.endsWith(".enabled") && ![usual, newClusterDefault].some((each) => isDeepStrictEqual(value, each));
  });
  const given = [
    ...chosen.map(({ path }) => path),
    ...Object.keys(config.annotations ?? {}).map(inAnnotations),
    ...Object.entries(file).flatMap(([key, value]) => (isEmpty(value) ? [] : [key])),
  ];
  return given.flatMap((key) => {
    const found = dependencies.find(
      ({ keys, holds }) => keys.some((start) => key.startsWith(start)) && holds(resolved),
    );
    if (found === undefined) return [];
    const [, name] = /^annotations\.(.*)$/s.exec(key) ?? [];
    const message = `${name === undefined ? key : `the annotation ${name}`} has no effect while ${found.condition}`;
    return [problem(name === undefined ? key : "annotations", message, found.remedy, name)];
  });
}
