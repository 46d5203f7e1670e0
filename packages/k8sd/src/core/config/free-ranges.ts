import { urlHost } from "@k8sd/lib/address.ts";
import { type Cidr, contains, overlap, parseCidr, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import type { NetworkInUse } from "../host/machine-network.ts";
import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

type Key = "pod-cidr" | "service-cidr";
type Family = 4 | 6;

const count = (from: number, to: number): readonly number[] =>
  Array.from({ length: Math.abs(to - from) + 1 }, (_, index) => from + index * Math.sign(to - from));

const hex = (value: number): string => value.toString(16);

/** The defaults come first. Home and company networks more often use the lower end of 10.0.0.0/8. */
const candidates: Readonly<Record<Key, Readonly<Record<Family, readonly string[]>>>> = {
  "pod-cidr": {
    4: [
      "10.1.0.0/16",
      ...count(244, 2).map((part) => `10.${part}.0.0/16`),
      ...count(31, 16).map((part) => `172.${part}.0.0/16`),
      "198.18.0.0/16",
    ],
    6: count(0x01, 0x97).map((part) => `fd${hex(part).padStart(2, "0")}::/108`),
  },
  "service-cidr": {
    4: [
      "10.152.183.0/24",
      ...count(153, 254).map((part) => `10.${part}.183.0/24`),
      ...count(31, 16).map((part) => `172.${part}.183.0/24`),
      "198.19.183.0/24",
    ],
    6: count(0x98, 0xff).map((part) => `fd${hex(part)}::/108`),
  },
};

/**
 * Chooses the ranges that the configuration leaves open, so that they overlap with no network that the machine uses.
 * @param address decides the IP families, unless the configuration sets one of the ranges
 */
export function withFreeRanges(
  config: ClusterConfig,
  address: string,
  inUse: readonly NetworkInUse[],
): { readonly config: ClusterConfig; readonly notes: readonly string[] } {
  const { network } = config;
  const given = validCidrs(network["pod-cidr"] || network["service-cidr"] || "").map(({ family }) => family);
  const families = given.length > 0 ? given : [parseIp(address)?.family ?? 4];
  const taken = [...inUse.flatMap(({ cidr }) => parseCidr(cidr) ?? []), ...namedAddresses(config)];
  const notes: string[] = [];
  const chosen: Partial<Record<Key, string>> = {};
  for (const key of ["pod-cidr", "service-cidr"] as const) {
    if (network[key]) continue;
    const others = validCidrs([network["pod-cidr"], network["service-cidr"], ...Object.values(chosen)].join(","));
    const ranges = families.map((family) => choose(key, family, [...taken, ...others], config));
    chosen[key] = ranges.join(",");
    const usual = families.map((family) => candidates[key][family][0]).join(",");
    if (chosen[key] === usual) continue;
    const cause = inUse.find(({ cidr }) =>
      validCidrs(cidr).some((used) => validCidrs(usual).some((range) => overlap(range, used))),
    );
    notes.push(`${key} is ${chosen[key]}${cause === undefined ? "" : `, because of ${cause.use}`}`);
  }
  return { config: { ...config, network: { ...network, ...chosen } }, notes };
}

function choose(key: Key, family: Family, taken: readonly Span[], { kubelet }: ClusterConfig): string {
  const ranges = candidates[key][family].flatMap((text) => parseCidr(text) ?? []);
  const dns = key === "service-cidr" ? parseIp(kubelet["cluster-dns"] ?? "") : undefined;
  const suitable = ranges.filter((range) => dns?.family !== family || contains(range, dns));
  const free =
    suitable.find((range) => !taken.some((used) => overlap(range, used))) ??
    // All private networks have a route. The next best range is a part of one that has no more specific route and no name server.
    suitable.find((range) => !taken.some((used) => overlap(range, used) && !covers(used, range)));
  return (free ?? ranges[0])?.text ?? "";
}

function covers(used: Span, range: Span): boolean {
  return used.first <= range.first && range.last <= used.last;
}

type Span = Pick<Cidr, "family" | "first" | "last">;

/** Addresses in the configuration that the cluster must reach, or announces. */
function namedAddresses({ dns, datastore, "load-balancer": lb }: ClusterConfig): readonly Span[] {
  const servers = (datastore["external-servers"] ?? []).flatMap((server) =>
    URL.canParse(server) ? urlHost(server) : [],
  );
  const single = [...(dns["upstream-nameservers"] ?? []), ...servers].map((ip) => ({ start: ip, stop: ip }));
  return [
    ...[...single, ...(lb.ranges ?? [])].flatMap(({ start, stop }) => {
      const [first, last] = [parseIp(start), parseIp(stop)];
      return first && last ? [{ family: first.family, first: first.value, last: last.value }] : [];
    }),
    ...(lb.cidrs ?? []).flatMap((text) => parseCidr(text) ?? []),
  ];
}

/**
 * Finds routes and name servers of the machine that overlap with the configured ranges. Inside a range they are a problem: a
 * more specific route takes the packets of Pods, and the name server is unreachable. A route wider than the range loses only
 * that range, and another network plugin may need its routes; both are notes.
 */
export function rangeConflicts(
  { network }: Pick<ClusterConfig, "network">,
  inUse: readonly NetworkInUse[],
  remedy: (key: Key) => string,
): { readonly problems: readonly Problem[]; readonly notes: readonly string[] } {
  const found = (["pod-cidr", "service-cidr"] as const).flatMap((key) =>
    validCidrs(network[key] ?? "").flatMap((range) => {
      const conflicts = inUse.flatMap(({ cidr, use }) => {
        const used = parseCidr(cidr);
        return used !== undefined && overlap(range, used) ? [{ use, inside: used.prefix >= range.prefix }] : [];
      });
      const first = conflicts.find(({ inside }) => inside) ?? conflicts[0];
      return first === undefined ? [] : [{ key, range: range.text, ...first }];
    }),
  );
  const isProblem = ({ inside }: { readonly inside: boolean }) => inside && network.enabled === true;
  return {
    problems: found
      .filter(isProblem)
      .map(({ key, range, use }) => problem(key, `${use} is inside the ${key} ${range}`, remedy(key))),
    notes: found
      .filter((each) => !isProblem(each))
      .map(({ key, range, use }) => `the ${key} ${range} hides what this machine reaches there by ${use}`),
  };
}
