import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { hasWrittenRules } from "../../../core/components/kube-proxy.ts";
import type { Core } from "../../../core/core.ts";
import { readArgs } from "../../../core/host/services/read-args.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { listTables } from "./nft-table.ts";

const periodMs = 10_000;
/** Time for kube-proxy to start and write its rules. */
const startMs = 60_000;

/** In nftables mode, kube-proxy notices a flush of the firewall only when a Service changes, or after an hour. */
export function restoreServiceRules(
  spec: () => NodeSpec,
  { host, isBusy, log }: Pick<Core, "host" | "isBusy" | "log">,
): Controller {
  async function lacksRules(signal: AbortSignal): Promise<boolean> {
    const tables = await listTables(host, signal);
    return spec().network.podCidrs.some((cidr) => !tables.includes(`${isIpv6(cidr) ? "ip6" : "ip"} kube-proxy`));
  }

  return {
    name: "restore-service-rules",
    reconcile: async (signal) => {
      if (!spec().network.kubeProxyEnabled) return periodMs;
      const args = await readArgs(host.paths, "kube-proxy");
      // With a configuration file, kube-proxy ignores the argument.
      const isNftables = args.has("--config")
        ? spec().network.firewall === "nftables"
        : args.get("--proxy-mode") === "nftables";
      if (!isNftables || !(await lacksRules(signal))) return periodMs;
      // A kube-proxy that is starting may write its first rules between the two looks.
      if (!(await hasWrittenRules(spec(), signal)) || !(await lacksRules(signal)) || isBusy()) return periodMs;
      log.warn("Restarting kube-proxy, whose rules were deleted");
      await host.services.restart("kube-proxy", signal);
      return startMs;
    },
  };
}
