import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { firewallPrograms } from "./firewall-programs.ts";
import { restoreHostPorts } from "./host-ports.ts";
import { type PodChain, planChain, podChains, rulesOf } from "./pod-rules.ts";

/** Restarting a firewall removes the rules, so they are checked again. */
const periodMs = 10_000;

/** Keeps k8sd's chains for Pods in the machine's firewall. Never changes a policy or a rule of others. */
export function applyPodFirewall(spec: () => NodeSpec, host: Pick<Host, "run" | "paths">): Controller {
  /** @param chain all chains of the table if it is missing */
  async function list(program: string, table: string, signal: AbortSignal, chain?: string): Promise<string> {
    const argv = [program, "--wait", "10", "--table", table, "--list-rules", ...(chain === undefined ? [] : [chain])];
    const missing = 1;
    return (await host.run(argv, { signal, okExitCodes: [missing] })).stdout;
  }

  async function complete(program: string, chains: readonly PodChain[], signal: AbortSignal): Promise<void> {
    const isMain = !program.includes("-");
    // Read at once, because starting a program takes most of the time. `nat` has several rules for each Service.
    const filter = await list(program, "filter", signal);
    const read = async ({ table }: PodChain, name: string): Promise<string> =>
      table === "filter" ? rulesOf(name, filter) : list(program, table, signal, name);
    for (const chain of chains) {
      // Masquerading once is enough.
      if (!isMain && chain.table === "nat") continue;
      const input = planChain(chain, await read(chain, chain.from), await read(chain, chain.name));
      if (input !== "") await host.run([`${program}-restore`, "--wait", "10", "--noflush"], { signal, input });
    }
    if (isMain) await repairOthers(program, rulesOf("FORWARD", filter), signal);
  }

  /** Lets the other programs of this node repair their rules, which they do not do for each flush. */
  async function repairOthers(program: string, forward: string, signal: AbortSignal): Promise<void> {
    const nat = await list(program, "nat", signal, "PREROUTING");
    if (!nat.includes("-j CNI-HOSTPORT-DNAT")) await restoreHostPorts(spec(), host, signal);
    if (nat.includes("-j KUBE-SERVICES") && forward.includes("-j KUBE-FORWARD")) return;
    // kube-proxy writes all rules again when this chain of its own disappears, and looks for it in `mangle` alone.
    const canary = "KUBE-PROXY-CANARY";
    if ((await list(program, "mangle", signal, canary)) === "") return;
    for (const table of ["mangle", "nat", "filter"]) {
      const argv = [program, "--wait", "10", "--table", table, "--delete-chain", canary];
      await host.run(argv, { signal, okExitCodes: [1] });
    }
  }

  return {
    name: "apply-pod-firewall",
    reconcile: async (signal) => {
      for (const family of [4, 6] as const) {
        const chains = podChains(spec(), family);
        if (chains.length === 0) continue;
        for (const program of await firewallPrograms(family, host, signal)) {
          await complete(program, chains, signal);
        }
      }
      return periodMs;
    },
  };
}
