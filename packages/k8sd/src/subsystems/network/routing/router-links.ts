import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { deviceOf } from "../../../core/host/interfaces.ts";

/** The interfaces with the node's addresses. */
export function ownLinks(
  { addresses }: Pick<NodeSpec, "addresses">,
  host: Pick<Host, "interfaces">,
): readonly string[] {
  const isOwn = ({ address }: { readonly address: string }): boolean => addresses.includes(address);
  const names = host.interfaces().flatMap(({ name, addresses: own }) => (own.some(isOwn) ? [deviceOf(name)] : []));
  return [...new Set(names)];
}

/**
 * The interfaces on which this machine may learn its IPv6 default route from a router; none without IPv6 Pods. A kernel that
 * forwards IPv6 ignores routers, and deletes such a route, unless `accept_ra` is 2 there.
 */
export async function routerLinks(
  spec: NodeSpec,
  host: Pick<Host, "interfaces" | "run">,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!spec.network.nodePodCidrs.some((cidr) => isIpv6(cidr))) return [];
  const { stdout } = await host.run(["ip", "-6", "route", "show", "default", "proto", "ra"], { signal });
  const learned = [...stdout.matchAll(/ dev (\S+)/g)].map(([, name = ""]) => name);
  return [...new Set([...ownLinks(spec, host), ...learned])];
}
