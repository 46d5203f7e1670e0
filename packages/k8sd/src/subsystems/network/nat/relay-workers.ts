import type { Duplex } from "node:stream";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { gatewaysOf } from "../../../core/ledger/behind-nat.ts";
import type { Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { createOptionalTable, ownTables } from "../firewall/nft-table.ts";
import { wireguardPort } from "../routing/wireguard.ts";
import { findSilent } from "./find-silent.ts";
import { type KubeletListener, listenForKubelet } from "./kubelet-listener.ts";
import type { NatLayout } from "./nat-layout.ts";
import { renderRelayRules } from "./relay-rules.ts";

export interface RelayDeps {
  readonly host: Pick<Host, "run">;
  readonly notices: Pick<Notices, "set">;
  readonly spec: () => Pick<NodeSpec, "name" | "network">;
  readonly layout: () => NatLayout | undefined;
  readonly isAlive: (id: string) => boolean;
  readonly tunnelPort: () => number;
  /** Connects to the kubelet of a worker through the mesh. */
  readonly openKubelet: (id: string, signal: AbortSignal) => Promise<Duplex>;
}

/** As short as that of the routes, so that a new worker's packets are filtered from the start. */
const periodMs = 2_000;
const probeMs = 5_000;

/**
 * On control planes: limits what workers behind NAT reach through this node, and takes connections to their kubelets through the
 * mesh while WireGuard does not reach them.
 */
export function relayWorkers(deps: RelayDeps): Controller {
  const { host, notices, spec, layout, isAlive, tunnelPort, openKubelet } = deps;
  const table = createOptionalTable(ownTables.relay, host);
  /** By the address of the worker. */
  const listeners = new Map<string, KubeletListener>();
  let silent: readonly KnownMember[] = [];
  let probedAt = Number.NEGATIVE_INFINITY;

  async function writeRules(current: NatLayout | undefined, verify: boolean, signal: AbortSignal): Promise<void> {
    const diversions = [...listeners].map(([address, to]) => ({ address, to }));
    const rules =
      current === undefined ? "" : renderRelayRules(current, spec().network.podCidrs, diversions, tunnelPort());
    const problem = await table.put(rules, verify, signal);
    const message = `Workers behind NAT do not reach other nodes through this one, and their packets are not filtered: ${problem}`;
    notices.set("RelayRulesApplied", current && problem !== undefined ? { reason: "NotApplied", message } : undefined);
  }

  async function divert(workers: readonly KnownMember[], signal: AbortSignal): Promise<void> {
    for (const [address, listener] of listeners) {
      if (workers.some(({ addresses }) => addresses[0] === address)) continue;
      listener.close();
      listeners.delete(address);
    }
    const [own = ""] = gatewaysOf(spec().network.nodePodCidrs);
    for (const { id, addresses } of workers) {
      const [address = ""] = addresses;
      if (listeners.has(address)) continue;
      listeners.set(address, await listenForKubelet(own, (abort) => openKubelet(id, abort), signal));
    }
  }

  /** One lost probe is enough for the diversion, which does no harm, but not for the notice. */
  function report(found: readonly KnownMember[]): void {
    const names = found.filter(({ id }) => silent.some((each) => each.id === id)).map(({ name }) => name);
    silent = found;
    const message = `WireGuard does not reach ${names.join(", ")}, so the Pods there are cut off from those of other nodes. Logs, exec and port-forward go through the mesh. Let UDP packets pass from there to port ${wireguardPort} of ${spec().name}.`;
    notices.set(
      "WireGuardConnected",
      names.length === 0 ? undefined : { reason: "NoResponse", message, harmless: true },
    );
  }

  return {
    name: "relay-workers",
    reconcile: async (signal) => {
      const found = layout();
      const current = found?.part === "relay" ? found : undefined;
      const isDue = performance.now() - probedAt >= probeMs;
      await writeRules(current, isDue, signal);
      if (!isDue) return periodMs;
      // Other conditions report a worker that is off.
      report(await findSilent(current?.behind.filter(({ id }) => isAlive(id)) ?? [], signal));
      probedAt = performance.now();
      await divert(silent, signal);
      await writeRules(current, false, signal);
      return periodMs;
    },
  };
}
