import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { wireguardLink, wireguardPort } from "../routing/wireguard.ts";
import type { NatLayout } from "./nat-layout.ts";

/** Any number that other programs do not use. */
const table = String(wireguardPort);
/** Before the rules of VPNs that take all traffic. */
const priority = "2400";
const periodMs = 2_000;
/** A restart of the machine's network may delete routes and rules. */
const checkMs = 10_000;

type Machine = Pick<Host, "run">;

/**
 * On a worker behind NAT: sends packets from its Pods to other nodes, and its own to Services, through WireGuard. The routes have a
 * table of their own, so that the machine still reaches the relays directly, and hosts of its network that have a node's address.
 */
export function routeToNodes(
  spec: () => Pick<NodeSpec, "network">,
  { host, layout }: { readonly host: Machine; readonly layout: () => NatLayout | undefined },
): Controller {
  let written: { readonly addresses: string; readonly at: number } | undefined;

  async function write(podCidr: string, nodes: readonly string[], signal: AbortSignal): Promise<void> {
    const isOfFamily = (text: string): boolean => isIpv6(text) === isIpv6(podCidr);
    const family = isIpv6(podCidr) ? "-6" : "-4";
    const ip = (...argv: string[]) => host.run(["ip", family, ...argv], { signal });
    const services = spec().network.serviceCidrs.filter(isOfFamily);
    const wanted = [...services, ...nodes.filter(isOfFamily)];
    // Fails while the table is empty.
    const { stdout } = await host.run(["ip", family, "route", "show", "table", table], { signal, okExitCodes: [2] });
    const present = stdout.match(/^\S+/gm) ?? ([] as string[]);
    for (const to of wanted.filter((each) => !present.includes(each))) {
      await ip("route", "replace", to, "dev", wireguardLink, "table", table);
    }
    for (const to of present.filter((each) => !wanted.includes(each))) await ip("route", "del", to, "table", table);
    const { stdout: rules } = await ip("rule", "show", "priority", priority);
    for (const selector of [`from ${podCidr}`, ...services.map((cidr) => `to ${cidr}`)]) {
      if (rules.includes(`${selector} lookup ${table}`)) continue;
      // systemd-networkd deletes the rules of all other protocols when it restarts.
      await ip("rule", "add", ...selector.split(" "), "lookup", table, "priority", priority, "protocol", "kernel");
    }
  }

  return {
    name: "route-to-nodes",
    reconcile: async (signal) => {
      const nodes = layout()?.nodeAddresses;
      if (nodes === undefined) return periodMs;
      if (written?.addresses === nodes.join() && performance.now() - written.at < checkMs) return periodMs;
      for (const podCidr of spec().network.nodePodCidrs) await write(podCidr, nodes, signal);
      written = { addresses: nodes.join(), at: performance.now() };
      return periodMs;
    },
  };
}

/** The routes go with WireGuard's interface. */
export async function removeNodeRules(host: Machine, signal: AbortSignal): Promise<void> {
  for (const family of ["-4", "-6"]) {
    const rule = (action: string) => ["ip", family, "rule", action, "lookup", table, "priority", priority];
    // Fails without kernel support for rules or for the IP family; then there are none.
    const { stdout } = await host.run(rule("show"), { signal, okExitCodes: [1, 2, 254, 255] });
    for (const _ of stdout.match(/^\d+:/gm) ?? []) await host.run(rule("del"), { signal });
  }
}
