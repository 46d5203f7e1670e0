import { isPort } from "@k8sd/lib/address.ts";
import { type Cidr, contains, overlap, parseCidrs, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import { parseTaint } from "../components/kubelet-config.ts";
import { isUpstream } from "../host/name-servers.ts";
import { apiAddressProblems } from "./api-addresses.ts";
import { argumentProblems } from "./arguments.ts";
import { bgpPeerProblems } from "./bgp-peers.ts";
import { datastoreServers } from "./datastore-servers.ts";
import { encryptionProblems } from "./encryption.ts";
import { failoverProblems } from "./failover.ts";
import { ingressProblems } from "./ingress.ts";
import { loadBalancerOverlaps, loadBalancerValues, missingBgpKeys } from "./load-balancer.ts";
import { oidcProblems } from "./oidc.ts";
import { nodePrefix } from "./pod-ranges.ts";
import { type Problem, problem, throwProblems } from "./problems.ts";
import { deadNodes } from "./remove-dead-after.ts";
import { routingProblems } from "./routing.ts";
import { tunnelPortProblems } from "./tunnel-port.ts";
import type { ClusterConfig } from "./types.ts";

export interface ValidationContext {
  /** Addresses of the node, if known. */
  readonly nodeIps?: readonly string[];
}

/** Throws all problems of a configuration. The order of the rules decides which one comes first. */
export function validate(config: ClusterConfig, context: ValidationContext = {}, prefix = ""): void {
  throwProblems(problemsOf(config, context), prefix);
}

export function problemsOf(config: ClusterConfig, context: ValidationContext = {}): readonly Problem[] {
  return rules.flatMap((rule) => [...rule(config, context)]);
}

type Rule = (config: ClusterConfig, context: ValidationContext) => readonly Problem[];

/** Kubernetes allows at most 20 bits for the addresses of Services. */
const serviceBits = 20;

const q = (text: string) => JSON.stringify(text);

function cidrSyntax(key: "pod-cidr" | "service-cidr", name: string): Rule {
  return ({ network }) => {
    const bad = (what: string) => [
      problem(
        key,
        `invalid ${name}: ${what}`,
        `Give ${key} one CIDR, or an IPv4 and an IPv6 one separated by a comma.`,
      ),
    ];
    const parts = parseCidrs(network[key] ?? "");
    if (parts.length > 2) return bad(`must contain 1 or 2 CIDRs, but found ${parts.length} instead`);
    const invalid = parts.find(({ cidr }) => cidr === undefined);
    if (invalid !== undefined)
      return bad(`${q(invalid.text)} is not a valid CIDR: invalid CIDR address: ${invalid.text}`);
    const [first, second] = parts;
    return second !== undefined && first?.cidr?.family === second.cidr?.family
      ? bad("both CIDRs are of one IP family")
      : [];
  };
}

const podServiceOverlap: Rule = ({ network }) =>
  pairs(validCidrs(network["pod-cidr"] ?? ""), validCidrs(network["service-cidr"] ?? "")).map(([pod, service]) =>
    problem(
      "service-cidr",
      `invalid cidr configuration: pod CIDR ${q(pod.text)} and service CIDR ${q(service.text)} overlap`,
      "Choose ranges that share no address.",
    ),
  );

const serviceSize: Rule = ({ network }) =>
  validCidrs(network["service-cidr"] ?? "").flatMap(({ family, prefix, text }) => {
    const limit = (family === 4 ? 32 : 128) - serviceBits;
    const message = `invalid service CIDR: service CIDR ${q(text)} cannot be larger than /${limit}`;
    return prefix < limit ? [problem("service-cidr", message, `Use a prefix of /${limit} or longer.`)] : [];
  });

const podSize: Rule = ({ network }) =>
  validCidrs(network["pod-cidr"] ?? "").flatMap(({ family, prefix, text }) => {
    const limit = nodePrefix[family];
    const message = `invalid pod CIDR: ${q(text)} is too small: each node takes a /${limit} of it`;
    return prefix > limit
      ? [problem("pod-cidr", message, `Use a prefix of /${limit} or shorter, and leave room for more nodes.`)]
      : [];
  });

const nodeOutsideRanges: Rule = ({ network }, { nodeIps = [] }) =>
  nodeIps.flatMap((text) => {
    const ip = parseIp(text);
    if (ip === undefined) return [];
    return (["pod-cidr", "service-cidr"] as const).flatMap((key) =>
      validCidrs(network[key] ?? "")
        .filter((cidr) => contains(cidr, ip))
        .map((cidr) => {
          const message = `invalid cidr configuration: node address ${text} is inside the ${key.replace("-cidr", " CIDR")} ${q(cidr.text)}`;
          return problem(key, message, `Choose a ${key} outside of the networks that the nodes are in.`);
        }),
    );
  });

const needsNetwork: Rule = (config) =>
  config.network.enabled === true
    ? []
    : (["gateway", "ingress"] as const)
        .filter((feature) => config[feature].enabled === true)
        .map((feature) =>
          problem(
            `${feature}.enabled`,
            `${feature} requires network to be enabled`,
            `Set network.enabled to true, or ${feature}.enabled to false.`,
          ),
        );

const kubeProxy: Rule = ({ network }) =>
  network.enabled === true && network["kube-proxy-enabled"] === true
    ? [
        problem(
          "network.kube-proxy-enabled",
          "kube-proxy-enabled cannot be set to true when network is enabled",
          "Leave network.kube-proxy-enabled out or set it to false: the network feature does the work of kube-proxy.",
        ),
      ]
    : [];

const localStorage: Rule = (config) => {
  const storage = config["local-storage"];
  const policy = storage["reclaim-policy"] ?? "";
  return [
    ...(["", "Retain", "Delete"].includes(policy)
      ? []
      : [
          problem(
            "local-storage.reclaim-policy",
            "local-storage.reclaim-policy must be one of: Retain, Delete",
            "Use Retain or Delete.",
          ),
        ]),
    ...(storage.enabled === true && !storage["local-path"]
      ? [
          problem(
            "local-storage.local-path",
            "local-storage.local-path must be set when local-storage is enabled",
            "Set local-storage.local-path to a directory.",
          ),
        ]
      : []),
    ...(storage.enabled === true && storage["local-path"] && !/^\/+[^/]/.test(storage["local-path"])
      ? [
          problem(
            "local-storage.local-path",
            "local-storage.local-path must be an absolute path, and not /",
            "Use a directory for volumes alone, such as /var/lib/volumes.",
          ),
        ]
      : []),
  ];
};

/** Stricter than for other names: it also becomes a part of CoreDNS's configuration. */
const domainPattern = /^[a-z\d]([a-z\d-]*[a-z\d])?(\.[a-z\d]([a-z\d-]*[a-z\d])?)*$/i;
/** With the names of Services before it, the whole name may have 253. */
const maxDomain = 180;

const clusterDomain: Rule = ({ kubelet }) => {
  const text = kubelet["cluster-domain"];
  if (!text || (text.length <= maxDomain && domainPattern.test(text))) return [];
  const remedy = "Use letters, digits, hyphens and dots, as in cluster.local.";
  return [problem("dns.cluster-domain", `dns.cluster-domain ${q(text)} is no DNS name`, remedy, text)];
};

const dnsServiceIp: Rule = ({ kubelet, network }) => {
  const text = kubelet["cluster-dns"];
  if (!text) return [];
  const ip = parseIp(text);
  if (ip === undefined)
    return [
      problem("dns.service-ip", "dns.service-ip must be a valid IP address", "Give an address of the service CIDR."),
    ];
  const services = validCidrs(network["service-cidr"] ?? "");
  if (services.length === 0 || services.some((cidr) => contains(cidr, ip))) return [];
  const message = `dns.service-ip ${text} is not inside the service CIDR ${q(network["service-cidr"] ?? "")}`;
  return [problem("dns.service-ip", message, "Give an address of the service CIDR.")];
};

const upstreamServers: Rule = ({ dns }) =>
  (dns["upstream-nameservers"] ?? [])
    .filter((text) => !isUpstream(text))
    .map((text) =>
      problem(
        "dns.upstream-nameservers",
        `dns.upstream-nameservers contains ${q(text)}, which is no IP address`,
        "Give addresses such as 10.0.0.53, or /etc/resolv.conf for the name servers of each machine.",
        text,
      ),
    );

const ports: Rule = ({ apiserver, datastore, "load-balancer": lb }) => {
  const given = {
    "secure-port": apiserver.port,
    "etcd-port": datastore["etcd-port"],
    "etcd-peer-port": datastore["etcd-peer-port"],
    "load-balancer.bgp-peer-port": lb["bgp-peer-port"],
  };
  return Object.entries(given)
    .filter(([, port]) => port !== undefined && !isPort(port))
    .map(([key, port]) => problem(key, `${key} ${port} is not a port number`, "Give a number between 1 and 65535."));
};

const taints: Rule = ({ kubelet }) =>
  (kubelet["control-plane-taints"] ?? [])
    .filter((text) => parseTaint(text) === undefined)
    .map((text) =>
      problem(
        "control-plane-taints",
        `control-plane-taints contains invalid taint ${q(text)}`,
        "Write taints as key=value:NoSchedule or key:NoSchedule.",
        text,
      ),
    );

const securityProfile: Rule = ({ security: { profile } }) =>
  !profile || ["none", "cis"].includes(profile)
    ? []
    : [problem("security.profile", "security.profile must be one of: none, cis", "Use cis or none.", profile)];

const rules: readonly Rule[] = [
  cidrSyntax("pod-cidr", "pod CIDR"),
  cidrSyntax("service-cidr", "service CIDR"),
  podServiceOverlap,
  serviceSize,
  needsNetwork,
  kubeProxy,
  missingBgpKeys,
  localStorage,
  clusterDomain,
  dnsServiceIp,
  upstreamServers,
  deadNodes,
  argumentProblems,
  datastoreServers,
  podSize,
  nodeOutsideRanges,
  loadBalancerOverlaps,
  ports,
  taints,
  loadBalancerValues,
  bgpPeerProblems,
  tunnelPortProblems,
  ingressProblems,
  oidcProblems,
  encryptionProblems,
  routingProblems,
  failoverProblems,
  securityProfile,
  apiAddressProblems,
];

type Span = Pick<Cidr, "family" | "first" | "last" | "text">;

function pairs(a: readonly Span[], b: readonly Span[]): readonly (readonly [Span, Span])[] {
  return a.flatMap((left) => b.filter((right) => overlap(left, right)).map((right) => [left, right] as const));
}
