import { join } from "node:path";
import { splitHostPort } from "@k8sd/lib/address.ts";
import { isIp, isIpv6, isLoopback, parseIp } from "@k8sd/lib/ip.ts";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";

export interface NameServer {
  readonly address: string;
  /** The file that names it. */
  readonly file: string;
}

export interface NameServers {
  /** Name servers that Pods of their IP family reach. */
  readonly usable: readonly NameServer[];
  /** Name servers of the machine that Pods cannot reach: local stubs, and link-local ones. */
  readonly unusable: readonly NameServer[];
  /** The `search` and `options` lines. */
  readonly settings: readonly string[];
}

export interface ChosenServers extends NameServers {
  /** Name servers of an IP family that Pods do not have. */
  readonly otherFamily: readonly NameServer[];
}

/** The resolver's own file, and the files in which programs with a local stub keep the real name servers. */
const files = [
  "/run/systemd/resolve/resolv.conf",
  "/etc/resolv.conf",
  "/run/NetworkManager/no-stub-resolv.conf",
  "/run/NetworkManager/resolv.conf",
  "/run/dnsmasq/resolv.conf",
];

/** Kubernetes and the resolvers of most images ignore further name servers. */
const maxServers = 3;

/**
 * Finds the name servers for Pods. A file in which all of them are usable is preferred to one that also names a local
 * stub.
 * @param root differs from "/" only in tests
 */
export async function findNameServers(root: string): Promise<NameServers> {
  const more = await dnsmasqFiles(root);
  const found = await Promise.all([...files, ...more].map((file) => readResolvConf(root, file)));
  const chosen =
    found.find(({ usable, unusable }) => usable.length > 0 && unusable.length === 0) ??
    found.find(({ usable }) => usable.length > 0);
  const settings = chosen?.settings.length
    ? chosen.settings
    : (found.find((each) => each.settings.length)?.settings ?? []);
  return {
    usable: distinct(chosen?.usable ?? []),
    unusable: found.flatMap(({ unusable }) => unusable),
    settings,
  };
}

/**
 * Chooses the name servers that Pods with these ranges reach.
 * @param podCidrs empty while they are unknown
 * @param upstream the cluster's name servers, for a machine that has none for Pods. Entries may be files or have a port.
 */
export function forPods(
  found: NameServers,
  podCidrs: readonly string[],
  upstream: readonly string[] = [],
): ChosenServers {
  const fits = ({ address }: NameServer): boolean =>
    podCidrs.length === 0 || podCidrs.some((cidr) => isIpv6(cidr) === isIpv6(address));
  const configured = upstream.flatMap((text) => {
    const { host, port } = splitHostPort(text) ?? { host: text, port: 53 };
    return port === 53 && isUsable(host) ? [{ address: host, file: "dns.upstream-nameservers" }] : [];
  });
  const candidates = found.usable.some(fits) ? found.usable : [...found.usable, ...configured];
  return {
    ...found,
    usable: candidates.filter(fits).slice(0, maxServers),
    otherFamily: candidates.filter((server) => !fits(server)).slice(0, maxServers),
  };
}

export function renderResolvConf({ usable, otherFamily, settings }: ChosenServers): string {
  // Pods on the host's network get this file too, and reach both families.
  const servers = usable.length > 0 ? usable : otherFamily;
  const lines = [...settings, ...servers.map(({ address }) => `nameserver ${address}`)];
  // containerd gives a Pod the machine's own file instead of an empty one. This line sets a default.
  return `${(lines.length === 0 ? ["options ndots:1"] : lines).join("\n")}\n`;
}

/** In `dns.upstream-nameservers`: the machine's own name servers. */
const ofMachine = "/etc/resolv.conf";

/** True for an upstream server that CoreDNS can ask: an address, also with a port or after `tls://`. */
export function isUpstream(text: string): boolean {
  const server = text.replace(/^(dns|tls):\/\//, "");
  return text === ofMachine || isIp(server) || isIp(splitHostPort(server)?.host ?? "");
}

/** CoreDNS accepts no more. */
const maxForwards = 15;

/**
 * The part of CoreDNS's configuration that names its upstream servers on this machine. Without any, CoreDNS only answers for the
 * cluster.
 * @param upstream the cluster's setting, in which `/etc/resolv.conf` stands for the machine's name servers
 * @param own address of CoreDNS, which must not ask itself
 */
export function renderForward({ usable }: ChosenServers, upstream: readonly string[], own: string | undefined): string {
  const machine = usable.map(({ address }) => address);
  const named = upstream.length === 0 ? machine : upstream.flatMap((text) => (text === ofMachine ? machine : text));
  const others = named.filter((server) => server !== own && isUpstream(server) && !isLoopback(server));
  const servers = [...new Set(others)].slice(0, maxForwards);
  if (servers.length === 0) return "# This machine has no name server for Pods.\n";
  return `forward . ${servers.join(" ")} {\n    policy sequential\n}\n`;
}

/** Says that Pods have no name server although the machine has one, and which key sets one. */
export function missingNameServers({ usable, unusable, otherFamily }: ChosenServers): string | undefined {
  const first = otherFamily[0] ?? unusable[0];
  if (usable.length > 0 || first === undefined) return undefined;
  const family = isIpv6(first.address) ? "IPv6" : "IPv4";
  const why = otherFamily.length > 0 ? `but Pods have no ${family} address` : "which only this machine reaches";
  return `Pods get no name server: ${first.file} names ${first.address}, ${why}. Set one with 'k8s set dns.upstream-nameservers=ADDRESS'`;
}

/** A repeated server would take the place of another server. */
function distinct(servers: readonly NameServer[]): readonly NameServer[] {
  return [...new Map(servers.map((server) => [server.address, server])).values()];
}

async function readResolvConf(root: string, file: string): Promise<NameServers> {
  const lines = (await readTextOrEmpty(join(root, file)).catch(() => "")).split("\n").map((line) => line.trim());
  const servers = lines.flatMap((line) => {
    const address = /^nameserver\s+(\S+)/.exec(line)?.[1];
    return address === undefined ? [] : [{ address, file }];
  });
  return {
    usable: servers.filter(({ address }) => isUsable(address)),
    unusable: servers.filter(({ address }) => !isUsable(address)),
    settings: lines.filter((line) => /^(search|domain|options)\s/.test(line)),
  };
}

/** The file with the real name servers, from dnsmasq's configuration. */
async function dnsmasqFiles(root: string): Promise<readonly string[]> {
  const text = await readTextOrEmpty(join(root, "etc/dnsmasq.conf")).catch(() => "");
  return [...text.matchAll(/^\s*resolv-file\s*=\s*(\/\S+)/gm)].map(([, file = ""]) => file);
}

/** A Pod's loopback is its own, and an address with a zone is valid on one interface of this machine alone. */
function isUsable(address: string): boolean {
  const ip = parseIp(address);
  return ip !== undefined && ip.value !== 0n && !isLoopback(address) && !/^fe[89ab]/i.test(address);
}
