import { join } from "node:path";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { createOptionalTable, ownTables } from "../firewall/nft-table.ts";
import { tunnelLinks } from "./tunnels.ts";

/** A node that joins waits this long for its Pods' packets to be accepted. */
const periodMs = 2_000;
/** Restarting a firewall removes the rules, so they are checked again. */
const checkMs = 10_000;

export interface TunnelFirewallDeps {
  readonly host: Pick<Host, "run" | "paths">;
  readonly notices: Pick<Notices, "set">;
  readonly members: () => readonly Pick<KnownMember, "addresses">[];
  readonly tunnelPort: () => number;
}

/** Tunnels have no authentication: whoever reaches their port could send packets to all Pods. So only nodes may reach it. */
export function filterTunnels({ host, notices, members, tunnelPort }: TunnelFirewallDeps): Controller {
  const table = createOptionalTable(ownTables.tunnels, host);
  let checkedAt = performance.now();

  /** @returns why the port is open, and the remedy */
  async function protect(signal: AbortSignal): Promise<string | undefined> {
    const links = Object.values(tunnelLinks).map((name) => exists(join(host.paths.root, "sys/class/net", name)));
    if (members().length === 0 || !(await Promise.all(links)).includes(true)) return undefined;
    const verify = performance.now() - checkedAt >= checkMs;
    if (verify) checkedAt = performance.now();
    return table.put(renderTunnelRules(members(), tunnelPort()), verify, signal);
  }

  return {
    name: "filter-tunnels",
    reconcile: async (signal) => {
      const problem = await protect(signal);
      const message = `Any machine that reaches UDP port ${tunnelPort()} of this node can send packets to its Pods: ${problem}`;
      notices.set(
        "TunnelPortGuarded",
        problem === undefined ? undefined : { reason: "NotApplied", message, harmless: true },
      );
      return problem === undefined ? periodMs : checkMs;
    },
  };
}

export function renderTunnelRules(members: readonly Pick<KnownMember, "addresses">[], port: number): string {
  const addresses = [...new Set(members.flatMap((member) => member.addresses))].toSorted();
  const rule = (ip: "ip" | "ip6"): string => {
    const own = addresses.filter((address) => isIpv6(address) === (ip === "ip6"));
    const others =
      own.length === 0 ? `meta nfproto ${ip === "ip" ? "ipv4" : "ipv6"}` : `${ip} saddr != { ${own.join(", ")} }`;
    return `\t\tudp dport ${port} ${others} counter drop\n`;
  };
  return `\tchain input {\n\t\ttype filter hook input priority -1; policy accept;\n${rule("ip")}${rule("ip6")}\t}\n`;
}
