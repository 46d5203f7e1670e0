import { type Cidr, formatIp, parseCidr } from "@k8sd/lib/ip.ts";
import type { Pause } from "@k8sd/lib/time-slices.ts";
import type { NetworkPolicyPeer } from "../../../core/kube/resources.ts";

export type Family = 4 | 6;
export type Side = "saddr" | "daddr";

export const addressField = (family: Family, side: Side): string => `${family === 4 ? "ip" : "ip6"} ${side}`;

/**
 * Renders the matches for the `ipBlock`s among peers; a packet needs one of them. CIDRs of the same length share a set of masked
 * addresses. A set of intervals would be read by nft at each change of any other set, which takes 170 ms for 20,000 CIDRs.
 * @param matters false for a CIDR to leave out
 */
export async function matchCidrs(
  peers: readonly NetworkPolicyPeer[],
  side: Side,
  matters: (cidr: Cidr) => boolean,
  pause: Pause,
): Promise<readonly string[]> {
  /** @returns one comparison for each length */
  async function compare(texts: readonly string[], operator: "==" | "!=", family?: Family): Promise<string[]> {
    const groups = new Map<string, { readonly like: Cidr; readonly networks: Set<string> }>();
    for (const text of texts) {
      await pause();
      // Rewritten, because nft reads some texts in another way than Kubernetes.
      const cidr = parseCidr(text);
      if (cidr === undefined || cidr.family !== (family ?? cidr.family) || !matters(cidr)) continue;
      const key = `${cidr.family}/${cidr.prefix}`;
      const group = groups.get(key) ?? { like: cidr, networks: new Set() };
      groups.set(key, group);
      group.networks.add(formatIp({ family: cidr.family, value: cidr.first }));
    }
    return [...groups.values()].map(({ like, networks }) => {
      const [field, all] = [addressField(like.family, side), [...networks].join(", ")];
      if (networks.size === 1) return `${field} ${operator} ${all}/${like.prefix}`;
      const mask = (1n << (like.family === 4 ? 32n : 128n)) - 1n - (like.last - like.first);
      const masked = like.first === like.last ? field : `${field} & ${formatIp({ family: like.family, value: mask })}`;
      return `${masked} ${operator} { ${all} }`;
    });
  }

  const blocks = peers.flatMap(({ ipBlock }) => ipBlock ?? []);
  const whole = blocks.flatMap(({ cidr, except = [] }) => (except.length === 0 ? cidr : []));
  const matches = await compare(whole, "==");
  for (const { cidr, except = [] } of blocks) {
    const [inside] = except.length === 0 ? [] : await compare([cidr], "==");
    if (inside !== undefined)
      matches.push([inside, ...(await compare(except, "!=", parseCidr(cidr)?.family))].join(" "));
  }
  return matches;
}
