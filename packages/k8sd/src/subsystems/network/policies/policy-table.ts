import { join } from "node:path";
import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { NetworkPolicy } from "../../../core/kube/resources.ts";
import {
  checkTable,
  createOptionalTable,
  hasTable,
  ownTables,
  renderChain,
  replaceTable,
} from "../firewall/nft-table.ts";
import { type PolicyFacts, renderBroadcasts, renderPolicies } from "./policy-rules.ts";

const closedChain = "until-policies-are-known";

type Spec = Pick<NodeSpec, "name" | "paths" | "network">;

/** A policy whose rules the kernel or `nft` does not take. */
export interface RefusedPolicy {
  /** NAMESPACE/NAME */
  readonly name: string;
  readonly reason: string;
}

export interface Unapplied {
  readonly refused: readonly RefusedPolicy[];
  /** Why the policies do not apply to broadcasts, and the remedy. */
  readonly broadcasts: string | undefined;
}

/** The kernel's tables with the rules of NetworkPolicies. */
export function createPolicyTable(spec: () => Spec, host: Pick<Host, "run">) {
  /** Undefined while the rules of an earlier start may be there. */
  let written: string | undefined;
  /** By the text of the policy, so that a changed one is tried again. */
  let refused: ReadonlyMap<string, RefusedPolicy> = new Map();
  /** True while the Pods wait for the policies. */
  let isClosed = false;
  /** Tells the next start of the machine, which deletes all rules, that there are policies. */
  const marker = (): string => join(spec().paths.cniState, "has-network-policies");

  /** Written separately, so that a kernel without its family still applies the policies to all other packets. */
  const broadcasts = createOptionalTable(ownTables.broadcasts, host);

  /** @returns false when the kernel had these rules already */
  async function put(rules: string, signal: AbortSignal): Promise<boolean> {
    if (rules === written && (rules === "" || (await hasTable(ownTables.policies, host, signal)))) return false;
    const isFirst = written === undefined || written === "";
    if (rules !== "" && isFirst) await writeFileAtomic({ path: marker(), content: "", mode: 0o600 });
    await replaceTable(ownTables.policies, rules, host, signal);
    isClosed = false;
    if (rules === "") await removeFile(marker());
    written = rules;
    return true;
  }

  async function findRefused(facts: PolicyFacts, signal: AbortSignal): Promise<ReadonlyMap<string, RefusedPolicy>> {
    const found = new Map<string, RefusedPolicy>();
    for (const policy of facts.policies) {
      const rules = renderPolicies(spec().name, { ...facts, policies: [policy] });
      if (rules === "") continue;
      try {
        await checkTable(ownTables.policies, rules, host, signal);
      } catch (error) {
        signal.throwIfAborted();
        const { namespace = "", name = "" } = policy.metadata ?? {};
        found.set(JSON.stringify(policy), { name: `${namespace}/${name}`, reason: errorText(error) });
      }
    }
    return found;
  }

  return {
    /** Applies all policies. One that is refused allows nothing, and does not keep the others from being applied. */
    write: async (facts: PolicyFacts, signal: AbortSignal): Promise<Unapplied> => {
      const putWithout = async (known: typeof refused): Promise<Unapplied> => {
        const policies = facts.policies.map((policy) => (known.has(JSON.stringify(policy)) ? emptied(policy) : policy));
        const accepted = { ...facts, policies };
        // A restart of the firewall deletes both tables.
        const mayBeGone = await put(renderPolicies(spec().name, accepted), signal);
        refused = known;
        const problem = await broadcasts.put(renderBroadcasts(spec().name, accepted), mayBeGone, signal);
        return { refused: [...known.values()], broadcasts: problem };
      };
      try {
        return await putWithout(new Map());
      } catch (error) {
        signal.throwIfAborted();
        if (isKind(error, "not-found") || isKind(error, "timeout")) throw error;
        const current = new Set(facts.policies.map((policy) => JSON.stringify(policy)));
        const still = new Map([...refused].filter(([text]) => current.has(text)));
        if (still.size > 0) {
          try {
            return await putWithout(still);
          } catch {
            signal.throwIfAborted();
            // Another policy is refused too.
          }
        }
        const found = await findRefused(facts, signal);
        if (found.size === 0) throw error;
        return await putWithout(found);
      }
    },

    clear: async (signal: AbortSignal): Promise<void> => {
      await broadcasts.put("", true, signal);
      try {
        await put("", signal);
      } catch (error) {
        signal.throwIfAborted();
        if (isClosed) throw error;
        // Without policies, nobody misses the program.
        written = "";
      }
    },

    /**
     * After a start of the machine, closes the Pods of this node until the policies are known.
     * @returns false when there is nothing to close
     */
    close: async (signal: AbortSignal): Promise<boolean> => {
      if (written !== undefined || !(await exists(marker()))) return false;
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

/** The same policy without anything that it allows. */
function emptied({ metadata, spec = {} }: NetworkPolicy): NetworkPolicy {
  const { ingress, egress, ...rest } = spec;
  return {
    ...(metadata === undefined ? {} : { metadata }),
    spec: {
      ...rest,
      ...(ingress === undefined ? {} : { ingress: [] }),
      ...(egress === undefined ? {} : { egress: [] }),
    },
  };
}

function closedPods(podCidrs: readonly string[]): string {
  const lines = [
    "type filter hook forward priority -2; policy accept;",
    "ct state established,related accept",
    "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert } accept",
    ...podCidrs.flatMap((cidr) => {
      const ip = isIpv6(cidr) ? "ip6" : "ip";
      return [`${ip} saddr ${cidr} counter drop`, `${ip} daddr ${cidr} counter drop`];
    }),
  ];
  return renderChain(closedChain, lines);
}
