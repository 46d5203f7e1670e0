import { splitHostPort } from "@k8sd/lib/address.ts";
import { isIp, isIpv6 } from "@k8sd/lib/ip.ts";
import { orAborted, withDeadline } from "@k8sd/lib/wait.ts";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";

/** Returns the IP addresses of a host name. Rejects if there are none. */
export type Resolve = (host: string) => Promise<readonly string[]>;

/** Enough for eight addresses, some of them names with an IPv4 and an IPv6 address. */
const maxMultiaddrs = 12;
/** A name server that does not respond must leave time for the IP addresses of a peer. */
const lookupMs = 1_000;

export function listenMultiaddr(host: string, port: number): string {
  return `/${isIpv6(host) ? "ip6" : "ip4"}/${host}/tcp/${port}`;
}

/** Converts `host:port` addresses of a peer to multiaddrs. Rejects if no address can be used. */
export async function resolveAddresses(
  addresses: readonly string[],
  peerId: string,
  resolve: Resolve,
  signal: AbortSignal,
): Promise<Multiaddr[]> {
  if (addresses.length === 0) throw new Error("no address is known");
  const failures: unknown[] = [];
  const hasIp = addresses.some((address) => isIp(splitHostPort(address)?.host ?? ""));
  const resolved = await Promise.all(
    addresses.map(async (address) => {
      const target = splitHostPort(address);
      if (!target?.host) throw new Error(`${address} is not host:port`);
      const { host, port } = target;
      try {
        return (
          isIp(host) ? [host] : await orAborted(resolve(host), hasIp ? withDeadline(signal, lookupMs) : signal)
        ).map((ip) => multiaddr(`${listenMultiaddr(ip, port)}/p2p/${peerId}`));
      } catch (error) {
        failures.push(error);
        return [];
      }
    }),
  );
  const found = resolved.flat();
  if (found.length === 0) throw new AggregateError(failures, "no address can be used");
  return found.slice(0, maxMultiaddrs);
}
