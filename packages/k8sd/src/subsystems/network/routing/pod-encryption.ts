import type { KeyObject } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { wireguardPrivateKey } from "../../../core/mesh/wireguard-key.ts";
import type { Notices } from "../../../core/node/notices.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import type { NatLayout } from "../nat/nat-layout.ts";
import { readNatEnd } from "../nat/nat-link.ts";
import {
  ensureWireguardLink,
  hasWireguardLink,
  removeWireguardLink,
  renderWireguard,
  wireguardMtu,
  wireguardPort,
} from "./wireguard.ts";
import { type PeersInput, wireguardPeers } from "./wireguard-peers.ts";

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
  readonly spec: () => Pick<NodeSpec, "addresses" | "behindNat" | "machine" | "network">;
  readonly isWanted: () => boolean;
  readonly nat: (members: readonly KnownMember[]) => NatLayout | undefined;
  /** The address at which the mesh reaches a member. */
  readonly dialedAddress: (id: string) => string | undefined;
  readonly nodeKey: KeyObject;
  readonly notices: Pick<Notices, "set">;
}

/** "preparing": this node can receive encrypted packets, but others may not be able to yet. "failed": it should encrypt, and cannot. */
export type EncryptionState = "off" | "preparing" | "on" | "failed";

export interface PodEncryption {
  /** Prepares the interface for packets to these members, or removes it. */
  prepare(members: readonly KnownMember[], signal: AbortSignal): Promise<EncryptionState>;
}

/** Connects this node by WireGuard: with all others while the cluster's configuration asks for it, and across NAT. */
export function createPodEncryption(selfId: string, deps: PodEncryptionDeps): PodEncryption {
  const { host, notices } = deps;
  let state: { readonly wanted: boolean; readonly since: number; readonly wasWanted: boolean } | undefined;
  let removed = false;
  /** The latest attempt to configure the interface. */
  let latest: { readonly input: PeersInput; readonly at: number; readonly error?: string } | undefined;

  async function configure(input: PeersInput, signal: AbortSignal): Promise<void> {
    const spec = deps.spec();
    const { port, ...end } = spec.behindNat ? await readNatEnd(spec, host, signal) : ownEnd(spec);
    const config = renderWireguard(wireguardPrivateKey(deps.nodeKey), wireguardPeers(input), port);
    await ensureWireguardLink({ ...end, config }, host, signal);
  }

  /** @returns why the interface is not configured */
  async function connect(input: PeersInput, signal: AbortSignal): Promise<string | undefined> {
    if (latest?.input.members === input.members && isDeepStrictEqual(latest.input, input)) {
      const ageMs = performance.now() - latest.at;
      if (latest.error !== undefined && ageMs < retryMs) return latest.error;
      if (latest.error === undefined && ageMs < checkMs && (await hasWireguardLink(host))) return undefined;
    }
    try {
      await configure(input, signal);
      latest = { input, at: performance.now() };
    } catch (error) {
      signal.throwIfAborted();
      latest = { input, at: performance.now(), error: errorText(error) };
    }
    return latest.error;
  }

  return {
    async prepare(members, signal) {
      const wanted = deps.isWanted();
      if (state?.wanted !== wanted) state = { wanted, since: performance.now(), wasWanted: state?.wanted === true };
      const elapsedMs = performance.now() - state.since;
      const nat = deps.nat(members);
      const { addresses: own, behindNat } = deps.spec();
      if (!wanted && !behindNat && nat?.part !== "relay") {
        notices.set("PodsEncrypted", undefined);
        if (!removed && elapsedMs > lingerMs) {
          if (await hasWireguardLink(host)) await removeWireguardLink(host, signal);
          removed = true;
        }
        return "off";
      }
      removed = false;
      const encrypts = wanted || (state.wasWanted && elapsedMs <= lingerMs);
      const relays = behindNat ? (nat?.relays ?? []) : [];
      const endpoints = Object.fromEntries(relays.map(({ id }) => [id, deps.dialedAddress(id)]));
      const error = await connect({ selfId, own, members, encrypts, nat, endpoints }, signal);
      const what = wanted ? "encrypt packets to the Pods of other nodes" : "exchange packets across NAT";
      const message = `This node cannot ${what}: ${error}`;
      notices.set("PodsEncrypted", error === undefined ? undefined : { reason: "NoWireGuard", message });
      if (!wanted) return "off";
      if (error !== undefined) return "failed";
      return elapsedMs < settleMs ? "preparing" : "on";
    },
  };
}

/** Packets of the node itself need an address that other nodes accept from it. No Pod has the first one of its range. */
function ownEnd({ addresses, machine, network }: Pick<NodeSpec, "addresses" | "machine" | "network">) {
  return {
    addresses: network.nodePodCidrs.map((cidr) => cidr.split("/")[0] ?? ""),
    mtu: wireguardMtu(Math.min(...addresses.map((address) => machine.mtus[address] ?? 1500))),
    port: wireguardPort,
  };
}
