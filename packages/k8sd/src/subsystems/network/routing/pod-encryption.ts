import type { KeyObject } from "node:crypto";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { runsPods } from "../../../core/ledger/member-facts.ts";
import { wireguardPrivateKey, wireguardPublicKey } from "../../../core/mesh/wireguard-key.ts";
import type { Notices } from "../../../core/node/notices.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import {
  ensureWireguardLink,
  hasWireguardLink,
  removeWireguardLink,
  renderWireguard,
  type WireguardPeer,
} from "./wireguard.ts";

/** All nodes know a new configuration after this time, and accept encrypted packets. */
const settleMs = 6_000;
/** Others may send encrypted packets for this time after the encryption was switched off. */
const lingerMs = 15_000;
/** The interface is corrected after this time if something else changed it. */
const checkMs = 30_000;
/** After a failure, unless the members change. */
const retryMs = 10_000;

export interface PodEncryptionDeps {
  readonly host: Pick<Host, "run" | "paths">;
  readonly spec: () => Pick<NodeSpec, "addresses" | "machine" | "network">;
  readonly isWanted: () => boolean;
  readonly nodeKey: KeyObject;
  readonly notices: Pick<Notices, "set">;
}

/** "preparing": this node can receive encrypted packets, but others may not be able to yet. "failed": it should encrypt, and cannot. */
export type EncryptionState = "off" | "preparing" | "on" | "failed";

export interface PodEncryption {
  /** Prepares the interface for packets to these members, or removes it. */
  prepare(members: readonly KnownMember[], signal: AbortSignal): Promise<EncryptionState>;
}

/** Connects this node with all others by WireGuard while the cluster's configuration asks for it. */
export function createPodEncryption(selfId: string, deps: PodEncryptionDeps): PodEncryption {
  const { host, notices } = deps;
  let state: { readonly wanted: boolean; readonly since: number } | undefined;
  let removed = false;
  let checkedAt = Number.NEGATIVE_INFINITY;
  let failedAt = Number.NEGATIVE_INFINITY;
  let latest: { readonly members: readonly KnownMember[]; readonly config: string } | undefined;

  async function connect(members: readonly KnownMember[], signal: AbortSignal): Promise<void> {
    const isCurrent = latest?.members === members && performance.now() - checkedAt < checkMs;
    if (isCurrent && (await hasWireguardLink(host))) return;
    const { addresses, machine, network } = deps.spec();
    if (latest?.members !== members) {
      const peers = wireguardPeers(selfId, addresses, members);
      latest = { members, config: renderWireguard(wireguardPrivateKey(deps.nodeKey), peers) };
      checkedAt = Number.NEGATIVE_INFINITY;
    }
    const mtu = Math.min(...addresses.map((address) => machine.mtus[address] ?? 1500));
    await ensureWireguardLink({ podCidrs: network.nodePodCidrs, mtu, config: latest.config }, host, signal);
    checkedAt = performance.now();
  }

  return {
    async prepare(members, signal) {
      const wanted = deps.isWanted();
      if (state?.wanted !== wanted) state = { wanted, since: performance.now() };
      const elapsedMs = performance.now() - state.since;
      if (!wanted) {
        notices.set("PodsEncrypted", undefined);
        if (!removed && elapsedMs > lingerMs) {
          if (await hasWireguardLink(host)) await removeWireguardLink(host, signal);
          removed = true;
        }
        return "off";
      }
      removed = false;
      if (latest?.members === members && performance.now() - failedAt < retryMs) return "failed";
      try {
        await connect(members, signal);
      } catch (error) {
        signal.throwIfAborted();
        const message = `This node cannot encrypt packets to the Pods of other nodes: ${errorText(error)}`;
        notices.set("PodsEncrypted", { reason: "NoWireGuard", message });
        failedAt = performance.now();
        return "failed";
      }
      failedAt = Number.NEGATIVE_INFINITY;
      notices.set("PodsEncrypted", undefined);
      return elapsedMs < settleMs ? "preparing" : "on";
    },
  };
}

/** The other nodes that have Pods, at an address of an IP family that this node has too. */
export function wireguardPeers(
  selfId: string,
  own: readonly string[],
  members: readonly KnownMember[],
): readonly WireguardPeer[] {
  const isV6 = (address: string): boolean => address.includes(":");
  return members.flatMap(({ id, state, addresses, podCidrs, meshPeer }) => {
    const address = addresses.find((theirs) => own.some((ours) => isV6(ours) === isV6(theirs)));
    const publicKey = meshPeer === undefined ? undefined : wireguardPublicKey(meshPeer);
    if (id === selfId || !runsPods({ state }) || podCidrs.length === 0) return [];
    return address === undefined || publicKey === undefined ? [] : [{ publicKey, address, podCidrs }];
  });
}
