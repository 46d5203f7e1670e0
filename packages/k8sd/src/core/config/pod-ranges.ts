import { type Cidr, formatIp, parseCidr } from "@k8sd/lib/ip.ts";

/** Prefix length of a node's Pod range. */
export const nodePrefix = { 4: 24, 6: 120 } as const;

/** Address of the `kubernetes` Service: the first usable address of the Service range. */
export function firstServiceAddress(cidr: string): string {
  const range = known(cidr);
  return formatIp({ family: range.family, value: range.first + 1n });
}

/** The Pod range of the node with this index. A cluster range smaller than a node's range is used whole. */
export function nodeSubnet(podCidr: string, index: number): string {
  const range = known(podCidr);
  const prefix = Math.max(nodePrefix[range.family], range.prefix);
  const size = 1n << BigInt((range.family === 4 ? 32 : 128) - prefix);
  return `${formatIp({ family: range.family, value: range.first + BigInt(index) * size })}/${prefix}`;
}

function known(text: string): Cidr {
  const cidr = parseCidr(text);
  if (cidr === undefined) throw new Error(`${text} is not a CIDR; it should have been validated`);
  return cidr;
}
