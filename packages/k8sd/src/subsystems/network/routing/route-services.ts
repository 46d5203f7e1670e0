import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { firstServiceAddress } from "../../../core/config/pod-ranges.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { routeProtocol } from "./route-protocol.ts";
import { ownLinks } from "./router-links.ts";

const periodMs = 30_000;
/** The kernel lists only the main table of IPv4 routes. */
const otherTablesMs = 600_000;

/**
 * Lets the programs of a machine without a gateway use Services. The kernel looks for a route before kube-proxy's rules
 * replace the address, and any route will do. `cleanup` finds the routes by their protocol.
 */
export function routeServices(
  node: () => NodeSpec,
  host: Pick<Host, "run" | "interfaces">,
  kernelRoutes: () => Promise<string>,
): Controller {
  /** The inputs of the last run. Reading the routes takes less time than starting `ip`. */
  let checked = { inputs: "", at: 0 };
  return {
    name: "route-services",
    reconcile: async (signal) => {
      const { addresses: own, network } = node();
      const inputs = JSON.stringify([own, network.serviceCidrs, await kernelRoutes()]);
      if (inputs === checked.inputs && performance.now() - checked.at < otherTablesMs) return periodMs;
      for (const cidr of network.serviceCidrs) {
        const v6 = isIpv6(cidr);
        const [link] = ownLinks({ addresses: own.filter((address) => isIpv6(address) === v6) }, host);
        if (link === undefined) continue;
        const ip = (okExitCodes: readonly number[], ...argv: string[]) =>
          host.run(["ip", v6 ? "-6" : "-4", "route", ...argv], { signal, okExitCodes });
        // Fails without a route.
        const { exitCode } = await ip([1, 2], "get", firstServiceAddress(cidr));
        if (exitCode !== 0) await ip([], "replace", cidr, "dev", link, "proto", routeProtocol);
      }
      checked = { inputs, at: performance.now() };
      return periodMs;
    },
  };
}
