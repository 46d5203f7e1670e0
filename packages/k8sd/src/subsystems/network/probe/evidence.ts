import { join } from "node:path";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { bridgeName } from "../../../core/components/cni-config.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Notice } from "../../../core/node/notices.ts";
import { findDroppingChains, findDrops, firewalldTable } from "../firewall/firewall-drops.ts";
import { ipvsInterface } from "../firewall/ipvs-services.ts";
import { readTunnels } from "../routing/tunnels.ts";
import type { Evidence } from "./explain.ts";
import type { PodProbe } from "./pod-probe.ts";
import type { Target } from "./targets.ts";

/** Output of `iptables-save` and `ip6tables-save`, with counters. */
export type SavedRules = Readonly<Record<4 | 6, string>>;

export async function savedRules(host: Pick<Host, "run">, signal: AbortSignal): Promise<SavedRules> {
  const save = (program: string): Promise<string> => outputOf([program, "--counters"], host, signal);
  const [v4, v6] = await Promise.all([save("iptables-save"), save("ip6tables-save")]);
  return { 4: v4, 6: v6 };
}

/** Collects what this machine does with packets of its Pods. */
export async function gatherEvidence(
  { network }: NodeSpec,
  { addresses }: PodProbe,
  rules: { readonly before: SavedRules; readonly after: SavedRules },
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<Evidence> {
  const dropsOf = (family: 4 | 6) => ({
    INPUT: findDrops(rules.before[family], rules.after[family], "INPUT"),
    FORWARD: findDrops(rules.before[family], rules.after[family], "FORWARD"),
  });
  const [straying, ruleset, tunnels, v4, v6] = await Promise.all([
    strayingRoute(addresses, host, signal),
    listRuleset(host, signal),
    readTunnels(host, signal),
    readTextOrEmpty("/proc/sys/net/ipv4/ip_forward"),
    readTextOrEmpty("/proc/sys/net/ipv6/conf/all/forwarding"),
  ]);
  return {
    podCidrs: network.podCidrs,
    straying,
    forwards: { 4: v4.trim() !== "0", 6: v6.trim() !== "0" },
    drops: { 4: dropsOf(4), 6: dropsOf(6) },
    ufw: /^:ufw-/m.test(rules.after[4]),
    tunnels,
    firewalld: ruleset.includes(`table ${firewalldTable} `),
    chains: {
      INPUT: findDroppingChains(ruleset, "INPUT", network.firewall),
      FORWARD: findDroppingChains(ruleset, "FORWARD", network.firewall),
    },
  };
}

/** Finds a route by which the machine sends packets for its own Pods to another place than their bridge. */
async function strayingRoute(
  addresses: readonly string[],
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const address of addresses) {
    const family = isIpv6(address) ? "-6" : "-4";
    // Routes of other tables, which VPNs have, need the rule that leads to them, so only the way itself is certain.
    const { stdout: way } = await host.run(["ip", family, "route", "get", address], { signal, okExitCodes: [1, 2] });
    if (new RegExp(String.raw`\bdev ${bridgeName}\b`).test(way)) continue;
    const { stdout } = await host.run(["ip", family, "route", "show", "table", "all", "match", address], {
      signal,
      okExitCodes: [1, 2],
    });
    const device = /\bdev (\S+)/.exec(way)?.[1];
    const routes = stdout.split("\n").filter((line) => device !== undefined && line.includes(`dev ${device}`));
    // A default route wins against the bridge's only in another table, as that of a VPN for all traffic.
    const found = routes.findLast((line) => !line.startsWith("default")) ?? routes.find((line) => / table /.test(line));
    if (found !== undefined) return found.trim();
  }
  return undefined;
}

function listRuleset(host: Pick<Host, "run">, signal: AbortSignal): Promise<string> {
  return outputOf(["nft", "list", "ruleset"], host, signal);
}

/** Empty when the program is missing or fails: a machine needs only one of iptables and nftables. */
async function outputOf(argv: readonly string[], host: Pick<Host, "run">, signal: AbortSignal): Promise<string> {
  try {
    return (await host.run(argv, { signal, okExitCodes: [1, 2, 3] })).stdout;
  } catch {
    signal.throwIfAborted();
    return "";
  }
}

/** A Service that answers neither Pods nor this machine may lack the rules of kube-proxy. */
export async function missingRulesNotice(
  silent: readonly Pick<Target, "address" | "isService">[],
  saved: SavedRules,
  host: Pick<Host, "run" | "paths">,
  signal: AbortSignal,
): Promise<Notice | undefined> {
  const address = silent.find(({ isService }) => isService)?.address;
  if (address === undefined) return undefined;
  const rules = [saved[4], saved[6]].flatMap((text) => text.split("\n"));
  if (rules.some((line) => line.includes("-A KUBE-SERVICES ") && line.includes(` -d ${address}/`))) return undefined;
  const tables = (await listRuleset(host, signal)).split(/^table /m);
  if (tables.some((table) => /^ip6? kube-proxy /.test(table) && table.includes(address))) return undefined;
  // The rules of this mode are in the kernel.
  if (await exists(join(host.paths.root, "sys/class/net", ipvsInterface))) return undefined;
  const message =
    "Services do not answer on this node: kube-proxy has not written their rules. Look at its log, and restart it.";
  return { reason: "NoServiceRules", message };
}
