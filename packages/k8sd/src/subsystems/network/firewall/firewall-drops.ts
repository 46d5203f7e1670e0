import type { FirewallBackend } from "../../../core/host/firewall-backend.ts";
import { firewalldPolicies } from "./firewalld-policies.ts";

/** Where the kernel filters: packets to this machine, or from one interface to another. */
export type Hook = "INPUT" | "FORWARD";

export interface DroppingRule {
  readonly table: string;
  /** As in the arguments of iptables: "-A FORWARD -s 10.1.0.0/24 -j DROP" or "-P FORWARD DROP". */
  readonly text: string;
}

interface CountedRule extends DroppingRule {
  readonly chain: string;
  readonly packets: number;
}

/**
 * Finds the rules that dropped packets between two outputs of `iptables-save --counters`.
 * @param hook only rules on the way of these packets
 */
export function findDrops(before: string, after: string, hook: Hook): readonly DroppingRule[] {
  const id = ({ table, text }: DroppingRule): string => `${table} ${text}`;
  const earlier = new Map(droppingRules(before, hook).map((rule) => [id(rule), rule.packets]));
  return droppingRules(after, hook)
    .filter((rule) => rule.packets > (earlier.get(id(rule)) ?? 0))
    .map(({ table, text }) => ({ table, text }));
}

function droppingRules(saved: string, hook: Hook): readonly CountedRule[] {
  return saved.split(/^\*/m).flatMap((part) => {
    const [table = "", ...lines] = part.split("\n");
    const chains = chainsBehind(["PREROUTING", hook], lines);
    return lines.flatMap((line) => ruleIn(line, table) ?? []).filter(({ chain }) => chains.has(chain));
  });
}

function ruleIn(line: string, table: string): CountedRule | undefined {
  const policy = /^:(\S+) DROP \[(\d+):/.exec(line);
  if (policy !== null) {
    const [, chain = "", packets] = policy;
    return { table, chain, packets: Number(packets), text: `-P ${chain} DROP` };
  }
  const rule = /^\[(\d+):\d+\] (-A (\S+) .*-j (?:DROP|REJECT)\b.*)$/.exec(line);
  if (rule === null) return undefined;
  const [, packets, text = "", chain = ""] = rule;
  return { table, chain, packets: Number(packets), text };
}

/** The chains that packets can get to from these. */
function chainsBehind(first: readonly string[], lines: readonly string[]): ReadonlySet<string> {
  const jumps = lines.flatMap((line) => {
    const [, from, to] = /-A (\S+) .*-[jg] (\S+)/.exec(line) ?? [];
    return from === undefined || to === undefined ? [] : [{ from, to }];
  });
  const found = new Set(first);
  // The loop also visits what is added meanwhile.
  for (const chain of found) for (const { from, to } of jumps) if (from === chain) found.add(to);
  return found;
}

export const firewalldTable = "inet firewalld";

export interface DroppingChain {
  /** "inet filter" */
  readonly table: string;
  readonly chain: string;
}

const ofKubernetes = /^(ip6? kube-proxy|(inet|bridge) k8sd-\w+)$/;
/** `findDrops` knows exactly what these drop. */
const ofIptables = /^ip6? (filter|nat|mangle|raw|security)$/;

/**
 * Finds the chains through which packets enter nftables tables that drop or reject packets.
 * @param ruleset output of `nft list ruleset`
 */
export function findDroppingChains(
  ruleset: string,
  hook: Hook,
  firewall: FirewallBackend = "iptables",
): readonly DroppingChain[] {
  return ruleset.split(/^table /m).flatMap((part) => {
    const table = /^(\S+ \S+)/.exec(part)?.[1] ?? "";
    if (table === "" || ofKubernetes.test(table) || (firewall === "iptables" && ofIptables.test(table))) return [];
    if (table === firewalldTable && firewalldPolicies.every((name) => part.includes(name))) return [];
    const hasRule = /^\s+(?!type ).*\b(drop|reject)\b/m.test(part);
    return part.split(/^\s+chain /m).flatMap((text) => {
      const policy = new RegExp(`type filter hook ${hook.toLowerCase()} [^;]*; policy (\\w+);`).exec(text)?.[1];
      const drops = policy === "drop" || (policy !== undefined && hasRule);
      return drops ? [{ table, chain: /^\S+/.exec(text)?.[0] ?? "" }] : [];
    });
  });
}
