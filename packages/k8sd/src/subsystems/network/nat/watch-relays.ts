import type { Host } from "../../../core/host/host.ts";
import type { Notice, Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { wireguardLink, wireguardPort } from "../routing/wireguard.ts";
import { findSilent } from "./find-silent.ts";
import type { NatLayout } from "./nat-layout.ts";

export interface RelayWatchDeps {
  readonly host: Pick<Host, "run">;
  readonly notices: Pick<Notices, "set">;
  readonly layout: () => NatLayout | undefined;
  readonly isAlive: (id: string) => boolean;
}

/** Each probe also tells the relays this node's present public address. */
const periodMs = 3_000;
/** WireGuard replaces a session that a relay has lost after 15 s. */
const toleratedMs = 20_000;

/** On a worker behind NAT: reports the relays that are alive but do not respond through WireGuard. */
export function watchRelays({ host, notices, layout, isAlive }: RelayWatchDeps): Controller {
  let silentSince = new Map<string, number>();
  let reboundAt = Number.NEGATIVE_INFINITY;
  return {
    name: "watch-relays",
    reconcile: async (signal) => {
      const current = layout();
      const silent = await findSilent(current?.relays.filter(({ id }) => isAlive(id)) ?? [], signal);
      const now = performance.now();
      silentSince = new Map(silent.map(({ id }) => [id, silentSince.get(id) ?? now]));
      const lasting = silent.filter(({ id }) => now - (silentSince.get(id) ?? now) >= toleratedMs);
      const isCutOff = lasting.some(({ id }) => id === current?.active.id);
      notices.set("WireGuardConnected", lasting.length === 0 ? undefined : noticeOf(lasting, isCutOff));
      if (isCutOff && now - reboundAt >= toleratedMs) {
        // Some routers keep translating a port to their former address for as long as packets come from it.
        await host.run(["wg", "set", wireguardLink, "listen-port", "0"], { signal });
        reboundAt = now;
      }
      return periodMs;
    },
  };
}

function noticeOf(relays: readonly KnownMember[], isCutOff: boolean): Notice {
  const names = relays.map(({ name }) => name).join(", ");
  const effect = isCutOff
    ? "Pods of this node are cut off from the Pods and Services of other nodes, including DNS and the Service kubernetes. Logs, exec and port-forward go through the mesh"
    : "Pods of this node are cut off from the Pods and API servers there";
  const message = `WireGuard gets no response from ${names}, so ${effect}. Let UDP packets pass from this node to port ${wireguardPort} of ${names}.`;
  return { reason: "NoResponse", message, ...(isCutOff ? { rootCause: true } : { harmless: true }) };
}
