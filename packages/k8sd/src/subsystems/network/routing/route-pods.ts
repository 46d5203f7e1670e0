import { isDeepStrictEqual } from "node:util";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { RoutingMode } from "../../../core/config/routing.ts";
import type { Host } from "../../../core/host/host.ts";
import { runsPods } from "../../../core/ledger/member-facts.ts";
import type { Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import type { NatLayout } from "../nat/nat-layout.ts";
import type { EncryptionState, PodEncryption } from "./pod-encryption.ts";
import { routeProtocol } from "./route-protocol.ts";
import { routingNote } from "./routing-note.ts";
import type { TunnelChoice } from "./tunnel-choice.ts";
import {
  addTunnelPeer,
  ensureTunnelLink,
  type Family,
  pathTo,
  removeTunnelLink,
  type TunnelEnd,
  tunnelLinks,
} from "./tunnels.ts";
import { wireguardLink } from "./wireguard.ts";

/** Shorter than the start of a Pod on a new node. */
const periodMs = 2_000;
/** Machines rarely move to another network. */
const tunnelCheckMs = 30_000;

export interface Route {
  readonly family: Family;
  /** Pod range of a node. */
  readonly to: string;
  /** Address of that node. */
  readonly via: string;
  /** True for a route that WireGuard carries also without encryption. */
  readonly crossesNat?: true;
}

interface PresentRoute extends Route {
  /** Interface. */
  readonly dev: string;
}

/** Routes from this node to the Pods of the others. */
export function wantedRoutes(selfId: string, members: readonly KnownMember[], nat?: NatLayout): readonly Route[] {
  return members
    .filter((member) => member.id !== selfId && runsPods(member))
    .flatMap((member) => {
      const isBehind = nat?.behind.includes(member) === true;
      const crossesNat = nat?.part === "behind" || (isBehind && nat?.part === "relay");
      const { addresses } = isBehind && nat?.part === "other" ? nat.active : member;
      return member.podCidrs.flatMap((to): Route[] => {
        const v6 = isIpv6(to);
        const via = addresses.find((address) => isIpv6(address) === v6);
        return via === undefined ? [] : [{ family: v6 ? "-6" : "-4", to, via, ...(crossesNat && { crossesNat }) }];
      });
    });
}

export interface RoutesDeps {
  readonly run: Host["run"];
  readonly members: () => readonly KnownMember[];
  readonly nat: (members: readonly KnownMember[]) => NatLayout | undefined;
  readonly mode: () => RoutingMode;
  readonly choice: Pick<TunnelChoice, "usesTunnel" | "routed" | "refused" | "wayTo">;
  /** UDP port of tunnels. */
  readonly tunnelPort: () => number;
  readonly hasBrokenOffloads: () => Promise<boolean>;
  /** The kernel's routes in any form. Reading them takes less time than starting `ip`. */
  readonly kernelRoutes: () => Promise<string>;
  readonly encryption: PodEncryption;
  readonly notices: Pick<Notices, "set">;
}

/**
 * Connects the Pods of different nodes by routing each node's Pod range to its address. Where the network between two nodes does not
 * carry packets with Pod addresses, they go through tunnels (VXLAN). Encrypted packets go through WireGuard to all nodes.
 */
export function routePods(selfId: string, deps: RoutesDeps): Controller {
  const { choice } = deps;
  const ip = (signal: AbortSignal, ...argv: string[]) => deps.run(["ip", ...argv], { signal });
  /** When the paths to these addresses were last compared with the machine's network. */
  const checked = new Map<string, number>();
  /** Packet sizes on the paths of tunnels. All tunnels of an IP family have one interface, and so one size. */
  const mtus = new Map<string, number>();
  /** The interfaces of tunnels that were in use, and the settings that this run has given them. */
  const ends = new Map<Family, TunnelEnd | undefined>();
  /** The inputs of the last run in which nothing was left to do, and when its tunnels need the next check. */
  let settled: { readonly inputs: unknown; readonly until: number } | undefined;
  const isTunnel = ({ family, dev }: PresentRoute): boolean => dev === tunnelLinks[family];

  /** Routes are checked after the start of k8sd, and those through tunnels again and again, because tunnels have a packet size. */
  function isCurrent(route: PresentRoute): boolean {
    const at = checked.get(route.via);
    if (at === undefined) return false;
    if (!isTunnel(route)) return !choice.usesTunnel(route.to, false);
    const isNeeded = choice.wayTo(route.to) === "remote" || choice.usesTunnel(route.to, true);
    return isNeeded && performance.now() - at < tunnelCheckMs;
  }

  async function present(family: Family, signal: AbortSignal): Promise<readonly PresentRoute[]> {
    const { stdout } = await ip(signal, family, "route", "show", "proto", routeProtocol);
    return stdout.split("\n").flatMap((line): PresentRoute[] => {
      const [, blocked, to, via = "", dev = ""] =
        /^(unreachable )?(\S+)(?: via (\S+))?(?: dev (\S+))?/.exec(line) ?? [];
      // Routes to Services have no gateway either (route-services.ts).
      const isOther = via === "" && dev !== wireguardLink && blocked === undefined;
      return to === undefined || isOther ? [] : [{ family, to, via, dev }];
    });
  }

  async function connect(
    { family, to, via }: Route,
    before: PresentRoute | undefined,
    members: readonly KnownMember[],
    signal: AbortSignal,
  ): Promise<void> {
    const route = [family, "route", "replace", to, "via", via];
    const isOfFamily = (text: string): boolean => isIpv6(text) === (family === "-6");
    const self = members.find(({ id }) => id === selfId);
    const address = self?.addresses.find(isOfFamily);
    const podCidr = self?.podCidrs.find(isOfFamily);
    const path = address === undefined ? undefined : await pathTo(via, address, family, deps, signal);
    const tunnels = path?.isRemote || choice.usesTunnel(to, before && isTunnel(before));
    if (!tunnels || path === undefined || address === undefined || podCidr === undefined) {
      const through = path?.link === undefined ? [] : ["dev", path.link];
      const isRight = before !== undefined && !isTunnel(before) && (path?.link ?? before.dev) === before.dev;
      if (!isRight) await ip(signal, ...route, ...through, "proto", routeProtocol);
      mtus.delete(via);
      choice.routed(to, "direct");
    } else {
      mtus.set(via, path.mtu);
      const mtu = Math.min(...[...mtus].flatMap(([peer, size]) => (isOfFamily(peer) ? [size] : [])));
      const end = {
        family,
        address,
        podCidr,
        port: deps.tunnelPort(),
        mtu,
        offloads: !(await deps.hasBrokenOffloads()),
      };
      if (!isDeepStrictEqual(end, ends.get(family))) {
        ends.set(family, undefined);
        await ensureTunnelLink(end, deps, signal);
        ends.set(family, end);
      }
      await addTunnelPeer(via, family, deps, signal);
      await ip(signal, ...route, "dev", tunnelLinks[family], "onlink", "proto", routeProtocol);
      choice.routed(to, path.isRemote ? "remote" : "tunnel");
    }
    checked.set(via, performance.now());
  }

  /** The command that a route needs while the cluster encrypts packets. */
  function encrypt(
    { family, to }: Route,
    earlier: PresentRoute | undefined,
    state: EncryptionState,
  ): readonly string[] {
    const replace = (...target: string[]) => [family, "route", "replace", ...target, "proto", routeProtocol];
    // Without a route, the packets would go to the default gateway in plain text.
    if (state === "failed") return earlier === undefined ? replace("unreachable", to) : [];
    // Without an earlier route, encrypted packets that the other node does not accept yet interrupt nothing.
    const waits = state === "preparing" && earlier !== undefined && earlier.via !== "";
    return waits || earlier?.dev === wireguardLink ? [] : replace(to, "dev", wireguardLink);
  }

  return {
    name: "route-pods",
    reconcile: async (signal) => {
      const members = deps.members();
      // The members are not known yet; an empty list never means that there are none.
      if (members.length === 0) return periodMs;
      const wanted = wantedRoutes(selfId, members, deps.nat(members));
      const state = await deps.encryption.prepare(members, signal);
      const choices = wanted.map(({ to }) => choice.usesTunnel(to, choice.wayTo(to) === "tunnel"));
      const inputs = [wanted, state, choices, deps.mode(), await deps.kernelRoutes()];
      if (settled !== undefined && performance.now() < settled.until && isDeepStrictEqual(settled.inputs, inputs)) {
        return periodMs;
      }
      let isSettled = state !== "preparing";
      const families = new Set(
        members.flatMap(({ podCidrs }) => podCidrs.map((cidr): Family => (isIpv6(cidr) ? "-6" : "-4"))),
      );
      const failed: string[] = [];
      // A node that cannot be reached must not keep the routes to the others from being set.
      const attempt = async ({ to, via }: Route, work: Promise<unknown>): Promise<void> => {
        isSettled = false;
        await work.catch((error: unknown) => {
          signal.throwIfAborted();
          failed.push(`${to}${via && ` via ${via}`}: ${errorText(error)}`);
          choice.refused(to, errorText(error));
        });
      };
      for (const family of families) {
        const actual = await present(family, signal);
        if (actual.some(isTunnel)) ends.set(family, undefined);
        // One run after its last route, so that the other nodes have stopped sending too.
        else if (ends.delete(family)) await removeTunnelLink(family, deps, signal);
        const mine = wanted.filter((route) => route.family === family);
        for (const route of mine) {
          const earlier = actual.find(({ to }) => sameRange(to, route.to));
          if (state !== "off" || route.crossesNat) {
            choice.routed(route.to, "encrypted");
            checked.delete(route.via);
            const argv = encrypt(route, earlier, route.crossesNat ? "on" : state);
            if (argv.length > 0) await attempt(route, ip(signal, ...argv));
            continue;
          }
          const found = earlier?.via === route.via ? earlier : undefined;
          if (found === undefined || !isCurrent(found)) await attempt(route, connect(route, found, members, signal));
        }
        for (const route of actual.filter(({ to }) => !mine.some((other) => sameRange(to, other.to)))) {
          await attempt(route, ip(signal, family, "route", "del", route.to, "proto", routeProtocol));
        }
      }
      const ways = members.flatMap(({ name, podCidrs }) =>
        wanted.flatMap(({ to }) => (podCidrs.includes(to) ? [{ node: name, way: choice.wayTo(to) }] : [])),
      );
      deps.notices.set("PodRouting", routingNote(deps.mode(), ways));
      if (failed.length > 0) {
        throw new AppError("unavailable", `cannot route to the Pods of other nodes: ${failed.join("; ")}`, {
          remedy: "Give this machine a route to the addresses of the nodes above.",
        });
      }
      const until = ends.size === 0 ? Number.POSITIVE_INFINITY : performance.now() + tunnelCheckMs / 3;
      settled = isSettled ? { inputs, until } : undefined;
      return periodMs;
    },
  };
}

/** The routes of this network namespace, without their counters. */
export async function readKernelRoutes(): Promise<string> {
  const [v4, v6] = await Promise.all(["route", "ipv6_route"].map((name) => readTextOrEmpty(`/proc/self/net/${name}`)));
  const lasting = (line: string) => line.split(/\s+/).toSpliced(6, 2).join(" ");
  return `${v4}${v6?.split("\n").map(lasting).join("\n")}`;
}

/** `ip` omits the prefix length of a single address. */
function sameRange(shown: string, wanted: string): boolean {
  return shown === wanted || wanted === `${shown}/32` || wanted === `${shown}/128`;
}
