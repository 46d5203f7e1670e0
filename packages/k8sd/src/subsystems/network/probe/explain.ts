import { contains, isIpv6, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import type { Notice } from "../../../core/node/notices.ts";
import { type DroppingChain, type DroppingRule, firewalldTable, type Hook } from "../firewall/firewall-drops.ts";
import type { Tunnelled } from "../routing/tunnels.ts";

/** Something that Pods of this node cannot reach. */
export interface Unreached {
  readonly address: string;
  /** Completes "Pods of this node cannot reach …". */
  readonly what: string;
  /** Where this machine filters the packets. */
  readonly hooks: readonly Hook[];
  /** Name of the other node that has the address. */
  readonly node?: string;
  /** True when only some Pods need it, so that the node is ready without it. */
  readonly optional?: true;
}

/** What the machine tells about packets of its Pods. */
export interface Evidence {
  readonly podCidrs: readonly string[];
  /** The route that takes packets for this node's Pods to another place than their bridge. */
  readonly straying: string | undefined;
  /** By IP family. */
  readonly forwards: Readonly<Record<4 | 6, boolean>>;
  /** Rules that dropped packets while the Pods' questions were asked again. */
  readonly drops: Readonly<Record<4 | 6, Readonly<Record<Hook, readonly DroppingRule[]>>>>;
  /** True when ufw manages the firewall, which forgets rules that others insert. */
  readonly ufw: boolean;
  /** True when firewalld runs, which closes the ports of tunnels until somebody opens them. */
  readonly firewalld?: boolean;
  /** Chains of nftables tables that drop packets. Whether they dropped the lost packets is unknown. */
  readonly chains: Readonly<Record<Hook, readonly DroppingChain[]>>;
  /** Pods that this node reaches through tunnels. */
  readonly tunnels?: readonly Tunnelled[];
  /** What k8sd has tried for the address of another node's Pod, and further remedies. */
  readonly advice?: (address: string) => readonly string[];
}

interface Cause {
  readonly reason: string;
  readonly text: string;
}

/** Why Pods cannot reach something, and the command that mends it; one sentence for all that has the same cause. */
export function explainPodNetwork(unreached: readonly Unreached[], evidence: Evidence): Notice | undefined {
  const causes = new Map<string, { readonly cause: Cause; readonly what: string[] }>();
  for (const target of unreached) {
    const cause = causeOf(target, evidence);
    const known = causes.get(cause.text);
    if (known === undefined) causes.set(cause.text, { cause, what: [target.what] });
    else known.what.push(target.what);
  }
  const [first] = causes.values();
  if (first === undefined) return undefined;
  const message = [...causes.values()]
    .map(({ cause, what }) => `Pods of this node cannot reach ${listOf(what)}: ${cause.text}`)
    .join(" ");
  const harmless = unreached.every(({ optional }) => optional === true);
  return { reason: first.cause.reason, message, ...(harmless ? { harmless } : {}) };
}

function causeOf(target: Unreached, evidence: Evidence): Cause {
  const proven = provenCause(target, evidence);
  if (proven !== undefined) return proven;
  const { reason, text } = likelyCause(target, evidence);
  return { reason, text: [text, ...(evidence.advice?.(target.address) ?? [])].join(" ") };
}

const rangeOf = ({ address }: Unreached, { podCidrs }: Evidence): string =>
  podCidrs.find((cidr) => isIpv6(cidr) === isIpv6(address)) ?? "";

/** Undefined unless this machine itself shows what loses the packets. */
export function provenCause(target: Unreached, evidence: Evidence): Cause | undefined {
  const { straying } = evidence;
  const family = parseIp(target.address)?.family ?? 4;
  const range = rangeOf(target, evidence);
  if (straying !== undefined) {
    const remedy = straying.startsWith("default")
      ? `Except the Pods with 'ip -${family} rule add to ${range} lookup main priority 2500', also at each boot`
      : `Remove it with 'ip route del ${straying}'`;
    const text = `the route '${straying}' takes the answers to another place. ${remedy}.`;
    return { reason: "RouteInTheWay", text };
  }
  if (target.hooks.includes("FORWARD") && !evidence.forwards[family]) {
    const setting = family === 4 ? "net.ipv4.ip_forward" : "net.ipv6.conf.all.forwarding";
    const text = `this machine does not forward packets. Run 'sysctl -w ${setting}=1', and set it in /etc/sysctl.d too.`;
    return { reason: "NotForwarding", text };
  }
  for (const hook of target.hooks) {
    const [rule] = evidence.drops[family][hook];
    if (rule !== undefined) return { reason: "FirewallDrops", text: droppedBy(rule, hook, range, evidence.ufw) };
  }
  return undefined;
}

function likelyCause(target: Unreached, evidence: Evidence): Cause {
  const range = rangeOf(target, evidence);
  for (const hook of target.hooks) {
    const [chain] = evidence.chains[hook];
    if (chain !== undefined) return { reason: "FirewallDrops", text: mayBeDroppedBy(chain, hook, range) };
  }
  if (target.node !== undefined) {
    const port = tunnelPortTo(target.address, evidence);
    if (port !== undefined && evidence.firewalld) {
      const open = `'firewall-cmd --add-port=${port}/udp' and 'firewall-cmd --permanent --add-port=${port}/udp'`;
      const text = `their tunnel needs UDP port ${port} in both directions. Run ${open} on both nodes, and open the port in the network between them.`;
      return { reason: "NotForwardedToNode", text };
    }
    const text =
      port === undefined
        ? `nothing on this machine drops the packets. Let the firewall of ${target.node} and the network between the nodes accept packets from and to ${range}.`
        : `the tunnel loses the packets. Let the firewalls of both nodes and the network between them accept UDP port ${port} in both directions.`;
    return { reason: "NotForwardedToNode", text };
  }
  return { reason: "NoAnswer", text: `the machine itself can. Look for what drops packets from ${range}.` };
}

function tunnelPortTo(address: string, { tunnels = [] }: Evidence): number | undefined {
  const ip = parseIp(address);
  const isInside = ({ podCidr }: Tunnelled): boolean => validCidrs(podCidr).some((cidr) => ip && contains(cidr, ip));
  return tunnels.find(isInside)?.port;
}

function droppedBy({ table, text }: DroppingRule, hook: Hook, range: string, ufw: boolean): string {
  const program = isIpv6(range) ? "ip6tables" : "iptables";
  if (table !== "filter") {
    const rule = text.replace(/^-A /, "");
    return `the firewall drops the packets with '${program} -t ${table} ${text}'. Remove the rule with '${program} -t ${table} -D ${rule}'.`;
  }
  return `the firewall drops the packets with '${program} ${text}'. Run ${accepting(ufw, program, hook, range)}.`;
}

function accepting(ufw: boolean, program: string, hook: Hook, range: string): string {
  if (ufw && hook === "INPUT") return `'ufw allow from ${range}'`;
  if (ufw) return `'ufw route allow from ${range}' and 'ufw route allow to ${range}'`;
  const accept = (side: string): string => `'${program} -I ${hook} ${side} ${range} -j ACCEPT'`;
  return hook === "INPUT" ? accept("-s") : `${accept("-s")} and ${accept("-d")}`;
}

function mayBeDroppedBy({ table, chain }: DroppingChain, hook: Hook, range: string): string {
  const family = isIpv6(range) ? "ip6" : "ip";
  if (table === firewalldTable) {
    return "firewalld has not loaded k8sd's policies. Run 'firewall-cmd --reload'; to keep changes that you made without --permanent, run 'firewall-cmd --runtime-to-permanent' first.";
  }
  const accept = (side: string): string => `'nft insert rule ${table} ${chain} ${family} ${side} ${range} accept'`;
  const commands = hook === "INPUT" ? accept("saddr") : `${accept("saddr")} and ${accept("daddr")}`;
  return `the nftables table '${table}' drops packets that it does not accept. Run ${commands}.`;
}

function listOf(names: readonly string[]): string {
  return names.length < 2 ? (names[0] ?? "") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}
