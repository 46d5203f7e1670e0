import { randomUUID } from "node:crypto";
import type { Logger } from "pino";
import type { Host } from "../../core/host/host.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { Home, LocalNode, Self } from "../../core/node/record.ts";
import type { IdentityStore } from "../../core/node-db/identity.ts";
import { systemActor } from "../../core/node-db/record-audit.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { homeOf, missingAddress, newAddress } from "./choose-new-address.ts";
import { heldAddresses, realInterfaces } from "./hold-address.ts";
import type { SetAddress } from "./set-address.ts";

export interface FollowAddressDeps {
  readonly host: Pick<Host, "interfaces" | "run" | "hostname">;
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  /** Undefined before a bootstrap or join, and on a cloned machine. */
  readonly active: () => Self | undefined;
  readonly notices: Pick<Notices, "set">;
  readonly log: Logger;
  readonly now: () => number;
}

const timeoutMs = 600_000;
/** Consecutive checks with the same result before the node moves: the network may still be coming up. */
const neededChecks = { certain: 5, uncertain: 60 };

const unsettledMs = 1_000;
const settledMs = 5_000;
/** Later, a missing address is more often an unplugged cable or a restart of the network. */
const afterStartMs = 120_000;

/**
 * Waits for the address of a node that lost it, and moves the node when its interface has another one instead. Runs
 * beside the member runtime, because a move stops it.
 */
export function followAddress(deps: FollowAddressDeps, start: SetAddress["start"]): Controller {
  const { host, identity, log } = deps;
  const startedAt = performance.now();
  let seen: { readonly address: string; readonly times: number } | undefined;

  async function move(address: string, self: Self, home: Home | undefined, why: string): Promise<void> {
    const { addresses, hostname } = self.node.spec;
    log.warn({ from: { addresses, hostname }, to: { address, hostname: host.hostname } }, why);
    seen = undefined;
    await start(address, randomUUID(), timeoutMs, systemActor, home)?.result;
  }

  /** @returns true when the node has its address and hostname, or holds its address */
  async function check(self: Self, signal: AbortSignal): Promise<boolean> {
    const { spec, home } = self.node;
    const all = host.interfaces();
    const interfaces = realInterfaces(all);
    const missing = missingAddress(self.node, interfaces);
    const isHeld = heldAddresses(all).includes(spec.addresses[0] ?? "");
    deps.notices.set("AddressPresent", missing === undefined ? undefined : missingNotice(missing, isHeld));
    const [routes, names] =
      missing === undefined ? [[], []] : await Promise.all([defaultRoutes(host, signal), links(host, signal)]);
    const found = newAddress(self.node, interfaces, routes, names);
    const isEarly = performance.now() - startedAt < afterStartMs;
    // Some providers change the IPv6 address each day, and a move restarts services.
    const isSecondary = found?.address === spec.addresses[0];
    if (found !== undefined && (isEarly || !isSecondary)) {
      seen = { address: found.address, times: seen?.address === found.address ? seen.times + 1 : 1 };
      const needed = found.certain && (isEarly || found.returns) ? neededChecks.certain : neededChecks.uncertain;
      if (seen.times < needed) return false;
      await move(
        found.address,
        self,
        home ?? { addresses: spec.addresses },
        "Moving the node to its interface's address",
      );
      return false;
    }
    seen = undefined;
    if (missing !== undefined) return isHeld;
    const now = home ?? homeOf(spec.addresses, interfaces);
    if (home === undefined && now !== undefined) {
      identity.commit({ ...self, node: { ...self.node, home: now } }, deps.now());
    }
    if (spec.hostname === host.hostname) return true;
    await move(spec.addresses[0] ?? "", self, now, "Hostname changed, keeping the node's name");
    return false;
  }

  return {
    name: "follow-address",
    reconcile: async (signal) => {
      const self = deps.active();
      return self === undefined || (await check(self, signal)) ? settledMs : unsettledMs;
    },
  };
}

function missingNotice(message: string, isHeld: boolean): Notice {
  if (!isHeld) return { reason: "AddressMissing", message };
  return { reason: "Offline", message: `this node works offline: ${message}`, harmless: true };
}

/** Names of all interfaces. Node.js lists only those that are up and have an address. */
async function links(host: Pick<Host, "run">, signal: AbortSignal): Promise<readonly string[]> {
  const { stdout } = await host.run(["ip", "-o", "link", "show"], { signal });
  return [...stdout.matchAll(/^\d+: ([^:@\s]+)/gm)].map(([, name = ""]) => name);
}

async function defaultRoutes(host: Pick<Host, "run">, signal: AbortSignal): Promise<readonly string[]> {
  const families = await Promise.all(
    ["-4", "-6"].map((family) =>
      host.run(["ip", family, "route", "show", "default"], { signal, okExitCodes: [1, 2, 255] }),
    ),
  );
  return families.flatMap(({ stdout }) => [...stdout.matchAll(/ dev (\S+)/g)].map(([, name = ""]) => name));
}
