import { join } from "node:path";
import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { explainNftError, hasTable, ownTables, renderChain, replaceTable } from "../firewall/nft-table.ts";
import { acceptDiscovery, bridgeHooks, forwardHooks } from "./hooks.ts";
import { type Changes, createPlanner, type Plan } from "./plan-rules.ts";
import type { Policy } from "./policy.ts";
import { createRuleTable } from "./rule-table.ts";
import { noRules, type Ruleset } from "./ruleset.ts";

const closedChain = "until-policies-are-known";

type Spec = Pick<NodeSpec, "name" | "paths" | "network">;

export interface Unapplied {
  /** Policies that exceed a limit or whose rules the kernel does not take, and the reasons. */
  readonly refused: ReadonlyMap<Policy, string>;
  /** Why the policies do not apply to broadcasts, and the remedy. */
  readonly broadcasts: string | undefined;
}

/** @param verify also restores deleted rules */
export type WritePolicies = (changes: Changes, verify: boolean, signal: AbortSignal) => Promise<Unapplied>;

/** The kernel's tables with the rules of NetworkPolicies. */
export function createPolicyTable(spec: () => Spec, host: Pick<Host, "run">) {
  const policies = createRuleTable(ownTables.policies, host);
  /** Written separately, so that a kernel without its family still applies the policies to all other packets. */
  const broadcasts = createRuleTable(ownTables.broadcasts, host);
  /** True while the Pods wait for the policies. */
  let isClosed = false;
  /** Tells the next start of the machine, which deletes all rules, that there are policies. */
  const marker = (): string => join(spec().paths.cniState, "has-network-policies");
  let isMarked: boolean | undefined;

  async function put(ruleset: Ruleset, verify: boolean, signal: AbortSignal): Promise<void> {
    const hasRules = ruleset.chains.size > 0;
    if (hasRules && isMarked !== true) {
      await writeFileAtomic({ path: marker(), content: "", mode: 0o600 });
      isMarked = true;
    }
    await policies.put(ruleset, verify, signal);
    isClosed = false;
    if (!hasRules && isMarked !== false) await removeFile(marker());
    isMarked = hasRules;
  }

  /** Throws when the kernel takes no rules at all. */
  async function findRefused({ parts }: Plan, signal: AbortSignal): Promise<ReadonlyMap<Policy, string>> {
    await policies.check(noRules, signal);
    const found = new Map<Policy, string>();
    for (const [policy, own] of parts) {
      const chains = new Map(own.flatMap((part) => [...part.chains]));
      const sets = own
        .flatMap((part) => part.sets)
        .map(({ name, type }) => [name, { type, elements: new Map() }] as const);
      try {
        if (chains.size > 0) await policies.check({ ...noRules, chains, sets: new Map(sets) }, signal);
      } catch (error) {
        signal.throwIfAborted();
        found.set(policy, errorText(error));
      }
    }
    return found;
  }

  return {
    /**
     * Starts without objects; the first changes must contain all of them. A policy that is refused allows nothing, and does not keep the
     * others from being applied.
     */
    begin: (): WritePolicies => {
      const [planForward, planBridge] = [createPlanner(forwardHooks(spec())), createPlanner(bridgeHooks(spec()))];
      let problem: string | undefined;
      return async (changes, verify, signal) => {
        let plan = await planForward(changes);
        try {
          await put(plan, verify, signal);
        } catch (error) {
          signal.throwIfAborted();
          if (isKind(error, "not-found") || isKind(error, "timeout")) throw error;
          const refused = await findRefused(plan, signal);
          if (refused.size === 0) throw error;
          plan = await planForward({ refused });
          await put(plan, verify, signal);
        }
        const atBridge = await planBridge({ ...changes, refused: plan.refused });
        try {
          if (problem === undefined || verify) {
            await broadcasts.put(atBridge, verify, signal);
            problem = undefined;
          }
        } catch (error) {
          signal.throwIfAborted();
          if (atBridge.chains.size > 0) problem = explainNftError(error);
        }
        return { refused: plan.refused, broadcasts: problem };
      };
    },

    /** Throws only when it leaves rules behind. */
    clear: async (signal: AbortSignal): Promise<void> => {
      await broadcasts.put(noRules, false, signal).catch(() => signal.throwIfAborted());
      try {
        await put(noRules, false, signal);
      } catch (error) {
        signal.throwIfAborted();
        if (isClosed || isMarked === true) throw error;
      }
    },

    /**
     * After a start of the machine, closes the Pods of this node until the policies are known.
     * @returns false when there is nothing to close
     */
    close: async (signal: AbortSignal): Promise<boolean> => {
      if (!(await exists(marker()))) return false;
      if (await hasTable(ownTables.policies, host, signal)) {
        // The process before may have closed them and ended.
        const argv = ["nft", "list", "chain", ...ownTables.policies.split(" "), closedChain];
        isClosed = (await host.run(argv, { signal, okExitCodes: [1] })).exitCode === 0;
        return isClosed;
      }
      await replaceTable(ownTables.policies, closedPods(spec().network.nodePodCidrs), host, signal);
      isClosed = true;
      return true;
    },

    open: async (signal: AbortSignal): Promise<void> => {
      await replaceTable(ownTables.policies, "", host, signal);
      isClosed = false;
    },
  };
}

function closedPods(podCidrs: readonly string[]): string {
  const lines = [
    "type filter hook forward priority -2; policy accept;",
    "ct state established,related accept",
    acceptDiscovery,
    ...podCidrs.flatMap((cidr) => {
      const ip = isIpv6(cidr) ? "ip6" : "ip";
      return [`${ip} saddr ${cidr} counter drop`, `${ip} daddr ${cidr} counter drop`];
    }),
  ];
  return renderChain(closedChain, lines);
}
