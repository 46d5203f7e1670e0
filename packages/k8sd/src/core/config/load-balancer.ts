import { isPort } from "@k8sd/lib/address.ts";
import { type Cidr, overlap, parseCidr, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import { annotation } from "./annotations.ts";
import { highestPeerPort, hostAddress, isAsn } from "./bgp-peers.ts";
import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

type Span = Pick<Cidr, "family" | "first" | "last" | "text">;

/** The spellings that Go's ParseBool knows. */
const booleans: ReadonlyMap<string, boolean> = new Map([
  ...["1", "t", "T", "true", "TRUE", "True"].map((text) => [text, true] as const),
  ...["0", "f", "F", "false", "FALSE", "False"].map((text) => [text, false] as const),
]);

/** Longest name of a network interface in Linux. */
const longestInterfaceName = 15;

export function advertisesAllPools({ annotations }: Pick<ClusterConfig, "annotations">): boolean {
  return booleans.get(annotations?.[annotation.advertiseAllPools] ?? "") === true;
}

/** Finds keys that BGP mode needs. */
export function missingBgpKeys(config: ClusterConfig): readonly Problem[] {
  const lb = config["load-balancer"];
  if (lb["bgp-mode"] !== true) return [];
  const must = (key: string, when: string) =>
    problem(
      `load-balancer.${key}`,
      `load-balancer.${key} must be set when load-balancer.bgp-mode is enabled${when}`,
      `Set load-balancer.${key}.`,
    );
  const orPeers = ` (or supply peers via the ${annotation.bgpPeers} annotation)`;
  const hasPeers = config.annotations?.[annotation.bgpPeers] !== undefined;
  return [
    ...(lb["bgp-local-asn"] ? [] : [must("bgp-local-asn", "")]),
    ...(hasPeers || lb["bgp-peer-address"] ? [] : [must("bgp-peer-address", orPeers)]),
    ...(hasPeers || lb["bgp-peer-asn"] ? [] : [must("bgp-peer-asn", orPeers)]),
  ];
}

/** Finds addresses that belong to Pods or Services, or stand in the list twice. */
export function loadBalancerOverlaps(config: ClusterConfig): readonly Problem[] {
  const spans = addressSpans(config["load-balancer"]);
  const overlapping = (span: Span, what: string, remedy: string) =>
    problem(
      "load-balancer.cidrs",
      `load-balancer.cidrs contains ${JSON.stringify(span.text)}, which overlaps ${what}`,
      remedy,
      span.text,
    );
  const others = (["pod-cidr", "service-cidr"] as const).flatMap((key) =>
    spans.flatMap((span) =>
      validCidrs(config.network[key] ?? "")
        .filter((cidr) => overlap(span, cidr))
        .map((cidr) => {
          const what = `the ${key.replace("-cidr", " CIDR")} ${JSON.stringify(cidr.text)}`;
          return overlapping(span, what, "Choose unused addresses in the network of the nodes.");
        }),
    ),
  );
  const twice = spans.flatMap((span, index) =>
    spans
      .slice(0, index)
      .filter((earlier) => overlap(span, earlier))
      .map((earlier) => overlapping(span, JSON.stringify(earlier.text), "Name each address once.")),
  );
  return [...others, ...twice];
}

/** Finds values that MetalLB would refuse or that can have no effect. */
export function loadBalancerValues(config: ClusterConfig): readonly Problem[] {
  const lb = config["load-balancer"];
  const asns = (["bgp-local-asn", "bgp-peer-asn"] as const).flatMap((key) => {
    const asn = lb[key] ?? 0;
    const name = `load-balancer.${key}`;
    const remedy = "Give a number between 1 and 4294967295.";
    return asn === 0 || isAsn(asn) ? [] : [problem(name, `${name} ${asn} is not an AS number`, remedy)];
  });
  const peer = lb["bgp-peer-address"] ?? "";
  const address =
    peer === "" || hostAddress(peer) !== undefined
      ? []
      : [
          problem(
            "load-balancer.bgp-peer-address",
            `load-balancer.bgp-peer-address ${JSON.stringify(peer)} is not an IPv4 address`,
            "Give the IPv4 address of the router.",
          ),
        ];
  const port = lb["bgp-peer-port"] ?? 0;
  const ports =
    isPort(port) && port > highestPeerPort
      ? [
          problem(
            "load-balancer.bgp-peer-port",
            `load-balancer.bgp-peer-port ${port} is higher than ${highestPeerPort}, the limit of MetalLB`,
            `Let the router listen on a port up to ${highestPeerPort}; the usual one is 179.`,
          ),
        ]
      : [];
  const unannounced = addressSpans(lb)
    .filter(({ family }) => lb["bgp-mode"] === true && family === 6)
    .map(({ text }) =>
      problem(
        "load-balancer.cidrs",
        `load-balancer.cidrs contains ${JSON.stringify(text)}, but load-balancer.bgp-mode announces only IPv4 addresses`,
        "Remove the IPv6 addresses, or use load-balancer.l2-mode alone.",
        text,
      ),
    );
  const interfaces = (lb["l2-interfaces"] ?? [])
    .filter((name) => !isInterfaceName(name))
    .map((name) =>
      problem(
        "load-balancer.l2-interfaces",
        `load-balancer.l2-interfaces contains ${JSON.stringify(name)}, which cannot be the name of a network interface`,
        "List names such as eth0, as 'ip link' shows them.",
        name,
      ),
    );
  return [...asns, ...address, ...ports, ...unannounced, ...interfaces, ...allPoolsValue(config)];
}

function allPoolsValue({ annotations }: ClusterConfig): readonly Problem[] {
  const text = annotations?.[annotation.advertiseAllPools];
  if (text === undefined || booleans.has(text)) return [];
  const message = `invalid annotation ${annotation.advertiseAllPools}: ${JSON.stringify(text)} is not true or false`;
  return [problem("annotations", message, 'Write "true" or "false".', annotation.advertiseAllPools)];
}

function isInterfaceName(name: string): boolean {
  return /^[^\s/:]+$/.test(name) && name.length <= longestInterfaceName && name !== "." && name !== "..";
}

export function addressSpans({ cidrs = [], ranges = [] }: ClusterConfig["load-balancer"]): readonly Span[] {
  const fromRanges = ranges.flatMap(({ start, stop }) => {
    const first = parseIp(start);
    const last = parseIp(stop);
    return first && last
      ? [{ family: first.family, first: first.value, last: last.value, text: `${start}-${stop}` }]
      : [];
  });
  return [...cidrs.flatMap((text) => parseCidr(text) ?? []), ...fromRanges];
}
