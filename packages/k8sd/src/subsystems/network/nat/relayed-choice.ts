import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { RoutesDeps } from "../routing/route-pods.ts";
import type { NatLayout } from "./nat-layout.ts";

type Choice = RoutesDeps["choice"];

/** Packets to a worker behind NAT take the way to its relay, so they have no choice of their own between a route and a tunnel. */
export function relayedChoice(choice: Choice, layout: () => NatLayout | undefined): Choice {
  function nextHop(range: string): string {
    const nat = layout();
    if (nat?.part !== "other" || !nat.behind.some(({ podCidrs }) => podCidrs.includes(range))) return range;
    return nat.active.podCidrs.find((cidr) => isIpv6(cidr) === isIpv6(range)) ?? range;
  }
  return {
    usesTunnel: (range, present) => choice.usesTunnel(nextHop(range), present),
    wayTo: (range) => choice.wayTo(nextHop(range)),
    routed: (range, way) => choice.routed(nextHop(range), way),
    refused: choice.refused,
  };
}
