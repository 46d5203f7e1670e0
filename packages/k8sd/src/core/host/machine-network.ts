import { isIpv6, parseCidr } from "@k8sd/lib/ip.ts";
import type { Host } from "./host.ts";
import { findNameServers, type NameServers } from "./name-servers.ts";

/** Addresses that this machine uses for other purposes than Pods and Services. */
export interface NetworkInUse {
  readonly cidr: string;
  /** "the route 10.1.0.0/24 via 10.0.0.1" */
  readonly use: string;
}

/** Routes of other types lead nowhere, or repeat a route of these types. */
const kinds = ["unicast", "local"];

/** Interfaces of Pod networks. Their routes may be left from an earlier cluster, which the next one replaces. */
const podInterfaces = /^(cni|cali|cilium|lxc|flannel|k8sd-|kube-|vxlan\.calico|tunl0|weave|antrea|ovn)/;

/**
 * Parts of a default route that a VPN replaces: such a route says nothing about the networks in it. The limit is below
 * the largest private network, 10.0.0.0/8.
 */
const shortestPrefix = 8;

/**
 * Reads the routes of `ip route show table all`.
 * @param ownProtocol of the routes that k8sd sets itself
 */
export function routesInUse(text: string, ownProtocol: string): readonly NetworkInUse[] {
  return text.split("\n").flatMap((line): NetworkInUse[] => {
    const words = line.split(/\s+/);
    const kind = /^[a-z]+$/.test(words[0] ?? "") && words[0] !== "default" ? words.shift() : "unicast";
    const [to = ""] = words;
    const after = (word: string) => (words.includes(word) ? words[words.indexOf(word) + 1] : undefined);
    const dev = after("dev") ?? "";
    const cidr = to.includes("/") ? to : `${to}/${isIpv6(to) ? 128 : 32}`;
    const prefix = parseCidr(cidr)?.prefix;
    if (prefix === undefined || prefix < shortestPrefix || !kinds.includes(kind ?? "")) return [];
    if (dev === "lo" || podInterfaces.test(dev) || after("proto") === ownProtocol) return [];
    if (kind === "local") return [{ cidr, use: `the address ${to} of ${dev}` }];
    const way = after("via") ?? dev;
    return [{ cidr, use: `the route ${to}${way === "" ? "" : ` via ${way}`}` }];
  });
}

/** Networks that Pods and Services must not use, and the name servers for Pods. */
export interface MachineNetwork {
  readonly inUse: readonly NetworkInUse[];
  readonly nameServers: NameServers;
}

/** Reads routes of all tables, also those of VPNs, and name servers. */
export async function readMachineNetwork(
  host: Pick<Host, "run" | "paths">,
  ownProtocol: string,
  signal: AbortSignal,
): Promise<MachineNetwork> {
  const routesOf = (family: string) =>
    host.run(["ip", family, "route", "show", "table", "all"], { signal }).then(
      ({ stdout }) => routesInUse(stdout, ownProtocol),
      () => {
        signal.throwIfAborted();
        // The kernel has no such IP family, or the machine no `ip`.
        return [];
      },
    );
  const [v4, v6, nameServers] = await Promise.all([routesOf("-4"), routesOf("-6"), findNameServers(host.paths.root)]);
  const servers = [...nameServers.usable, ...nameServers.unusable].map(({ address, file }) => ({
    cidr: `${address}/${isIpv6(address) ? 128 : 32}`,
    use: `the name server ${address} in ${file}`,
  }));
  return { inUse: [...servers, ...v4, ...v6], nameServers };
}
