import { join } from "node:path";
import { isKind } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { hasTable, ownTables, replaceTable } from "../firewall/nft-table.ts";
import { tunnelLinks } from "./tunnels.ts";

/** A node that joins waits this long for its Pods' packets to be accepted. */
const periodMs = 2_000;
/** Restarting a firewall removes the rules, so they are checked again. */
const checkMs = 10_000;
/** Without nftables, only the firewall of the user protects the port. */
const impossibleMs = 600_000;

export interface TunnelFirewallDeps {
  readonly host: Pick<Host, "run" | "paths">;
  readonly members: () => readonly Pick<KnownMember, "addresses">[];
  readonly tunnelPort: () => number;
}

/** Tunnels have no authentication: whoever reaches their port could send packets to all Pods. So only nodes may reach it. */
export function filterTunnels({ host, members, tunnelPort }: TunnelFirewallDeps): Controller {
  let written: string | undefined;
  let checkedAt = Number.NEGATIVE_INFINITY;

  async function protect(signal: AbortSignal): Promise<void> {
    const chains = renderTunnelRules(members(), tunnelPort());
    if (chains === written) {
      if (performance.now() - checkedAt < checkMs) return;
      checkedAt = performance.now();
      if (await hasTable(ownTables.tunnels, host, signal)) return;
    }
    await replaceTable(ownTables.tunnels, chains, host, signal);
    written = chains;
  }

  return {
    name: "filter-tunnels",
    reconcile: async (signal) => {
      const links = Object.values(tunnelLinks).map((name) => exists(join(host.paths.root, "sys/class/net", name)));
      if (members().length === 0 || !(await Promise.all(links)).includes(true)) return periodMs;
      try {
        await protect(signal);
        return periodMs;
      } catch (error) {
        if (!isKind(error, "not-found")) throw error;
        return impossibleMs;
      }
    },
  };
}

export function renderTunnelRules(members: readonly Pick<KnownMember, "addresses">[], port: number): string {
  const addresses = [...new Set(members.flatMap((member) => member.addresses))].toSorted();
  const rule = (ip: "ip" | "ip6"): string => {
    const own = addresses.filter((address) => address.includes(":") === (ip === "ip6"));
    const others =
      own.length === 0 ? `meta nfproto ${ip === "ip" ? "ipv4" : "ipv6"}` : `${ip} saddr != { ${own.join(", ")} }`;
    return `\t\tudp dport ${port} ${others} counter drop\n`;
  };
  return `\tchain input {\n\t\ttype filter hook input priority -1; policy accept;\n${rule("ip")}${rule("ip6")}\t}\n`;
}
