import { hostPort, isPort, splitHostPort, withoutBrackets } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isIp, isIpv6, normalizeIp } from "@k8sd/lib/ip.ts";
import type { KnownMember } from "../../core/peers/roster.ts";

/**
 * Applies the addresses that the administrator gave for other members.
 * @param peers `ip` or `ip:port` of k8sd, by member name
 */
export function hintedMembers(
  known: readonly KnownMember[],
  peers: Readonly<Record<string, string>>,
  self: string,
): readonly KnownMember[] {
  return Object.entries(peers).map(([wanted, text]) => {
    const name = wanted.toLowerCase();
    const member = known.find((each) => each.name === name);
    if (member === undefined) {
      throw new AppError("not-found", `cannot set the address of ${wanted}: no member has this name`, {
        field: "peer",
        remedy: `The members are ${known.map((each) => each.name).join(", ")}.`,
      });
    }
    if (member.id === self) {
      throw new AppError("invalid", `cannot set the address of ${name}: that is this node`, {
        field: "peer",
        remedy: `Run 'k8s set-address ${text}'.`,
      });
    }
    const { host, port } = hostOf(name, text, splitHostPort(member.k8sdAddress)?.port ?? 0);
    const others = member.addresses.filter((each) => isIpv6(each) !== isIpv6(host));
    return { ...member, addresses: [host, ...others], k8sdAddress: hostPort(host, port) };
  });
}

function hostOf(name: string, text: string, defaultPort: number): { readonly host: string; readonly port: number } {
  const { host, port } = splitHostPort(text) ?? { host: withoutBrackets(text), port: defaultPort };
  if (isIp(host) && isPort(port)) return { host: normalizeIp(host), port };
  throw new AppError("invalid", `cannot set the address of ${name}: ${JSON.stringify(text)} is not an IP address`, {
    field: "peer",
    remedy: `Use ${name}=IP, or ${name}=IP:PORT with the port of its k8sd.`,
  });
}
