import { normalizeAddress } from "@k8sd/lib/address.ts";
import { contains, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import { isDnsName } from "../pki/name-encoding.ts";
import { type Problem, problem, throwProblems } from "./problems.ts";

/** With a port, it has to fit into an address of the mesh. */
const maxLength = 250;
/** Unspecified, loopback, link-local and multicast addresses, which lead to no other machine. */
const local = validCidrs("0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,224.0.0.0/3,::/127,fe80::/10,ff00::/8");
/** Wildcards, names of the own machine, and names that resolvers read as a number. */
const noHostName = /^\*|(^|\.)(localhost|\d+|0x[\da-f]*)$/;

/** The form in which certificates and records have a public address; undefined for "". */
export const normalizePublicAddress = (text: string): string | undefined =>
  text === "" ? undefined : normalizeAddress(text).replace(/\.$/, "");

export function publicAddressProblems(host: string | undefined): readonly Problem[] {
  if (host === undefined || isReachableHost(host)) return [];
  const message = `cannot use ${JSON.stringify(host)} as the public address: it is no IP address or DNS name that other machines can reach`;
  return [problem("public-address", message, "Give one such as 203.0.113.7 or k8s.example.com, without a port.")];
}

/** Normalizes the public address of a request, and throws when it is not valid. */
export function readPublicAddress(text: string): string | undefined {
  const host = normalizePublicAddress(text);
  throwProblems(publicAddressProblems(host));
  return host;
}

export function isReachableHost(host: string): boolean {
  const ip = parseIp(host);
  if (ip !== undefined) return !local.some((cidr) => contains(cidr, ip));
  return host.length <= maxLength && isDnsName(host) && !noHostName.test(host);
}
