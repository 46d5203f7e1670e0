import { splitHostPort } from "@k8sd/lib/address.ts";
import { probePort } from "../../../core/host/probe-port.ts";
import { gatewaysOf } from "../../../core/ledger/behind-nat.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";

/** Finds the peers that WireGuard does not reach. A refusal proves the way too, so k8sd need not listen at the address. */
export async function findSilent(peers: readonly KnownMember[], signal: AbortSignal): Promise<readonly KnownMember[]> {
  const answers = await Promise.all(
    peers.map(({ podCidrs, k8sdAddress }) => {
      const [host = ""] = gatewaysOf(podCidrs);
      return probePort({ host, port: splitHostPort(k8sdAddress)?.port ?? 0 }, signal);
    }),
  );
  return peers.filter((_peer, index) => answers[index] === "blocked");
}
