import { type Cidr, isIpv6, overlap, validCidrs } from "@k8sd/lib/ip.ts";
import { bridgeName } from "../../../core/components/cni-config.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { addressField, type Family } from "./match-cidrs.ts";
import type { Direction } from "./policy.ts";
import type { PolicyPod } from "./policy-pod.ts";
import type { Chain } from "./ruleset.ts";

/** Where a table sees packets, and how it recognizes their Pods. */
export interface Hooks {
  readonly node: string;
  readonly families: readonly Family[];
  readonly directions: readonly Direction[];
  /** True when only packets between Pods of this node pass here. */
  readonly isLocal: boolean;
  /** False for a CIDR that no packet here belongs to. */
  readonly matters: (cidr: Cidr) => boolean;
  /** The fields of a packet that identify the receiving Pod. */
  readonly receivers: readonly {
    readonly field: string;
    readonly type: string;
    readonly valuesOf: (pod: PolicyPod) => readonly string[];
  }[];
  /** @returns the base chain that sends the packets of each isolated Pod to its chain; undefined when no Pod has any yet */
  dispatch(direction: Direction, isolated: ReadonlyMap<PolicyPod, string>): Chain | undefined;
}

interface Node extends Pick<NodeSpec, "name"> {
  readonly network: Pick<NodeSpec["network"], "nodePodCidrs">;
}

/** IPv6 finds neighbours and routers with these. */
export const acceptDiscovery =
  "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert } accept";

export function addressesOf({ addresses }: PolicyPod, family: Family): readonly string[] {
  return addresses.filter((address) => isIpv6(address) === (family === 6));
}

const interfacesOf = ({ interfaces = [] }: PolicyPod): readonly string[] => interfaces.map((name) => `"${name}"`);
const familiesOf = ({ network }: Node): readonly Family[] => network.nodePodCidrs.map((cidr) => (isIpv6(cidr) ? 6 : 4));

/**
 * For packets that one Pod or machine sends to another through this node, after kube-proxy has replaced the address of a Service.
 * Traffic between a Pod and its own node is always allowed. Only packets of the side that opened a connection are compared, but each of
 * them, so that a new policy also ends connections that exist.
 */
export function forwardHooks(node: Node): Hooks {
  const families = familiesOf(node);
  return {
    node: node.name,
    families,
    directions: ["egress", "ingress"],
    isLocal: false,
    matters: () => true,
    receivers: families.map((family) => ({
      field: addressField(family, "daddr"),
      type: `ipv${family}_addr`,
      valuesOf: (pod) => addressesOf(pod, family),
    })),
    dispatch: (direction, isolated) => {
      const jumps = families.flatMap((family) => {
        const own = [
          ...new Map(
            [...isolated].flatMap(([pod, chain]) => addressesOf(pod, family).map((address) => [address, chain])),
          ),
        ];
        if (own.length === 0) return [];
        const [source, destination] = [addressField(family, "saddr"), addressField(family, "daddr")];
        return [
          // A Pod always reaches itself, also through its Service.
          `${source} . ${destination} { ${own.map(([address]) => `${address} . ${address}`).join(", ")} } accept`,
          `${direction === "egress" ? source : destination} ${verdictMap(own)}`,
        ];
      });
      if (jumps.length === 0) return undefined;
      const rules = [
        "ct direction reply accept",
        "ct state related accept",
        acceptDiscovery,
        // Pods of a node share a link, and no policy knows their addresses there. This hook may also see other bridges.
        `iifname "${bridgeName}" ip6 saddr fe80::/10 drop`,
        `iifname "${bridgeName}" ip6 daddr fe80::/10 drop`,
        `iifname "${bridgeName}" ip6 daddr ff02::/16 drop`,
        ...jumps,
      ];
      return { hook: `type filter hook forward priority ${direction === "egress" ? -2 : -1}`, rules };
    },
  };
}

/**
 * For broadcasts and multicasts between the Pods of a node. Their destination names no Pod, so the bridge applies the ingress policies of
 * the Pod behind each interface. `forwardHooks` covers the sender's egress policies.
 */
export function bridgeHooks(node: Node): Hooks {
  const families = familiesOf(node);
  const ranges = validCidrs(node.network.nodePodCidrs.join(","));
  return {
    node: node.name,
    families,
    directions: ["ingress"],
    isLocal: true,
    matters: (cidr) => ranges.some((range) => overlap(range, cidr)),
    receivers: [{ field: "oifname", type: "ifname", valuesOf: interfacesOf }],
    dispatch: (_direction, isolated) => {
      const targets = new Map([...isolated].flatMap(([pod, chain]) => interfacesOf(pod).map((name) => [name, chain])));
      if (targets.size === 0) return undefined;
      const rules = [
        "ether type arp accept",
        "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept",
        // The other table decides about packets to a Pod's own address.
        ...families.flatMap((family) => {
          const own = [...isolated.keys()].flatMap((pod) =>
            interfacesOf(pod).flatMap((name) => addressesOf(pod, family).map((address) => `${name} . ${address}`)),
          );
          return own.length === 0 ? [] : [`oifname . ${addressField(family, "daddr")} { ${own.join(", ")} } accept`];
        }),
        `oifname ${verdictMap([...targets])}`,
      ];
      return { hook: "type filter hook forward priority -200", rules };
    },
  };
}

function verdictMap(targets: readonly (readonly [key: string, chain: string])[]): string {
  return `vmap { ${targets.map(([key, chain]) => `${key} : goto ${chain}`).join(", ")} }`;
}
