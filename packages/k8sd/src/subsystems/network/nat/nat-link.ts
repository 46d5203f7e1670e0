import { natMtu } from "../../../core/components/cni-config.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { ensureWireguardLink, hasWireguardLink, wireguardLink } from "../routing/wireguard.ts";

type Machine = Pick<Host, "run" | "paths">;

/** Gives a worker behind NAT its addresses, which kubelet and k8sd's listeners need before any peer is known. */
export function createNatLink(
  { addresses }: Pick<NodeSpec, "addresses">,
  host: Machine,
  signal: AbortSignal,
): Promise<void> {
  return ensureWireguardLink({ addresses, mtu: natMtu }, host, signal);
}

/** The settings of such a worker's interface. It keeps the port that the kernel chose, because some routers mix up hosts with the same one. */
export async function readNatEnd({ addresses }: Pick<NodeSpec, "addresses">, host: Machine, signal: AbortSignal) {
  const argv = ["wg", "show", wireguardLink, "listen-port"];
  const port = (await hasWireguardLink(host)) ? Number((await host.run(argv, { signal })).stdout) : 0;
  return { addresses, mtu: natMtu, port };
}
