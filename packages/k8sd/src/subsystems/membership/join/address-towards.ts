import { splitHostPort } from "@k8sd/lib/address.ts";
import { contains, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import type { Host, NetworkInterface } from "../../../core/host/host.ts";

/**
 * Finds the address from which this machine reaches a control plane. On a machine with several addresses, the first one
 * may be in a network of its own.
 * @param targets `ip:port` of the control planes
 */
export async function addressTowards(
  targets: readonly string[],
  host: Pick<Host, "interfaces" | "run">,
  signal: AbortSignal,
): Promise<string | undefined> {
  const own = new Set(host.interfaces().flatMap(({ addresses }) => addresses.map(({ address }) => address)));
  for (const target of targets) {
    const ip = splitHostPort(target)?.host;
    if (ip === undefined || own.has(ip)) continue;
    const source = await host.run(["ip", "route", "get", ip], { signal }).then(
      ({ stdout }) => / src (\S+)/.exec(stdout)?.[1],
      () => {
        signal.throwIfAborted();
        // There is no route to this control plane.
        return undefined;
      },
    );
    if (source !== undefined) return lasting(source, host.interfaces());
  }
  return undefined;
}

/** The kernel prefers a temporary IPv6 address, which is gone after a day, to the lasting one of the same network. */
function lasting(source: string, interfaces: readonly NetworkInterface[]): string {
  for (const { addresses } of interfaces) {
    const own = addresses.find(({ address }) => address === source);
    if (own?.temporary !== true) continue;
    const network = parseCidr(`${source}/${own.prefix}`);
    const other = addresses.find(({ address, temporary }) => {
      const ip = parseIp(address);
      return temporary !== true && ip !== undefined && network !== undefined && contains(network, ip);
    });
    return other?.address ?? source;
  }
  return source;
}
