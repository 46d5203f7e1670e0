import { isKind } from "@k8sd/lib/app-error.ts";
import { type TrialFailure, tryInEmptyNamespace } from "./empty-namespace.ts";
import type { Host } from "./host.ts";

/** Holds the rules for Services, masquerading and host ports. Policies are always in nftables. */
export type FirewallBackend = "iptables" | "nftables";

/** Decides the backend of a new node, which keeps it for as long as it is a member. */
export async function chooseFirewall(
  { host, kubernetes }: { readonly host: Pick<Host, "run" | "paths">; readonly kubernetes: boolean },
  signal: AbortSignal,
): Promise<FirewallBackend> {
  // A node with a root of its own leaves the machine's kernel alone.
  if (!kubernetes || host.paths.root !== "/") return "iptables";
  const failure = await tryIptables(4, host, signal);
  if (failure?.kind !== "untried") return failure === undefined ? "iptables" : "nftables";
  try {
    await host.run(["iptables", "--version"], { signal });
  } catch (error) {
    signal.throwIfAborted();
    if (isKind(error, "not-found")) return "nftables";
  }
  return "iptables";
}

/** Writes a rule with each extension that kube-proxy, the network plugins and k8sd use. Each is a kernel module. */
export function tryIptables(
  family: 4 | 6,
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<TrialFailure | undefined> {
  const [program, target] = family === 4 ? ["iptables-restore", "192.0.2.1"] : ["ip6tables-restore", "2001:db8::1"];
  const input = `*nat
-A PREROUTING -m addrtype --dst-type LOCAL -m statistic --mode random --probability 0.5 -j DNAT --to-destination ${target}
-A POSTROUTING -m comment --comment trial -m mark --mark 1 -j MASQUERADE
COMMIT
*filter
-A FORWARD -p tcp -m multiport --dports 1,2 -m conntrack --ctstate NEW -j REJECT
COMMIT
`;
  return tryInEmptyNamespace([program, "--wait", "10"], host, { signal, input });
}
