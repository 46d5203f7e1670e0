import { formatIp, normalizeIp } from "@k8sd/lib/ip.ts";

/** The interface on which kube-proxy in IPVS mode has the addresses of all Services. */
export const ipvsInterface = "kube-ipvs0";
const firstNodePort = 30_000;

/**
 * True when all virtual services in the kernel are those of kube-proxy: at an address of its interface, or at a node port.
 * @param table content of /proc/net/ip_vs
 * @param shown addresses of the interface, as `ip -oneline address` prints them
 */
export function isOnlyKubernetes(table: string, shown: string): boolean {
  const own = new Set([...shown.matchAll(/ inet6? ([^/\s]+)/g)].map(([, address = ""]) => normalizeIp(address)));
  const services = table.split("\n").filter((line) => /^(TCP|UDP|SCTP|FWM) /.test(line));
  return services.every((line) => {
    const [, address = "", port = ""] = /^\w+\s+(\S+):([0-9A-F]{4}) /.exec(line) ?? [];
    if (address === "") return false;
    return own.has(addressOf(address)) || Number.parseInt(port, 16) >= firstNodePort;
  });
}

/** IPv4 addresses are printed as hexadecimal numbers, and IPv6 addresses in brackets. */
function addressOf(text: string): string {
  if (text.startsWith("[")) return normalizeIp(text.slice(1, -1));
  return formatIp({ family: 4, value: BigInt(`0x${text}`) });
}
