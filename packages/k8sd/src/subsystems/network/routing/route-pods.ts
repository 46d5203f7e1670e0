import { isDeepStrictEqual } from "node:util";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../../core/host/host.ts";
import { runsPods } from "../../../core/ledger/member-facts.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import type { PodEncryption } from "./pod-encryption.ts";
import { routeProtocol } from "./route-protocol.ts";
import { addTunnelPeer, ensureTunnelLink, type Family, tunnelLinks, wayTo } from "./tunnels.ts";
import { wireguardLink } from "./wireguard.ts";

/** Shorter than the start of a Pod on a new node. */
const periodMs = 2_000;
/** Machines rarely move to another network. */
const tunnelCheckMs = 30_000;

interface Route {
  readonly family: Family;
  /** Pod range of a node. */
  readonly to: string;
  /** Address of that node. */
  readonly via: string;
}

interface PresentRoute extends Route {
  /** Interface. */
  readonly dev: string;
}

/** Routes from this node to the Pods of the others. */
export function wantedRoutes(selfId: string, members: readonly KnownMember[]): readonly Route[] {
  return members
    .filter((member) => member.id !== selfId && runsPods(member))
    .flatMap(({ podCidrs, addresses }) =>
      podCidrs.flatMap((to): Route[] => {
        const v6 = to.includes(":");
        const via = addresses.find((address) => address.includes(":") === v6);
        return via === undefined ? [] : [{ family: v6 ? "-6" : "-4", to, via }];
      }),
    );
}

export interface RoutesDeps {
  readonly run: Host["run"];
  readonly members: () => readonly KnownMember[];
  /** UDP port of tunnels. */
  readonly tunnelPort: () => number;
  /** The kernel's routes in any form. Reading them takes less time than starting `ip`. */
  readonly kernelRoutes: () => Promise<string>;
  readonly encryption: PodEncryption;
}

/**
 * Connects the Pods of different nodes by routing each node's Pod range to its address. Between nodes in different networks, whose
 * routers do not know the addresses of Pods, the packets go through tunnels (VXLAN). Encrypted packets go through WireGuard to all nodes.
 */
export function routePods(selfId: string, deps: RoutesDeps): Controller {
  const ip = (signal: AbortSignal, ...argv: string[]) => deps.run(["ip", ...argv], { signal });
  /** When the ways to these addresses were last compared with the machine's network. */
  const checked = new Map<string, number>();
  /** Packet sizes on the ways to nodes in other networks. All tunnels of an IP family have one interface, and so one size. */
  const mtus = new Map<string, number>();
  /** The last state in which nothing was left to do, and no tunnel to check. */
  let settled: { readonly wanted: readonly Route[]; readonly routes: string; readonly state: string } | undefined;
  const isTunnel = ({ family, dev }: PresentRoute): boolean => dev === tunnelLinks[family];

  /** Routes are checked after the start of k8sd, and those through tunnels again and again, because tunnels have a packet size. */
  function isCurrent(route: PresentRoute): boolean {
    const at = checked.get(route.via);
    return at !== undefined && (!isTunnel(route) || performance.now() - at < tunnelCheckMs);
  }

  async function present(family: Family, signal: AbortSignal): Promise<readonly PresentRoute[]> {
    const { stdout } = await ip(signal, family, "route", "show", "proto", routeProtocol);
    return stdout.split("\n").flatMap((line): PresentRoute[] => {
      const [, to, via = "", dev = ""] = /^(\S+)(?: via (\S+))?(?: dev (\S+))?/.exec(line) ?? [];
      // Routes to Services have no gateway either (service-routes.ts).
      const isOther = via === "" && dev !== wireguardLink;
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
    const isOfFamily = (text: string): boolean => text.includes(":") === (family === "-6");
    const self = members.find(({ id }) => id === selfId);
    const address = self?.addresses.find(isOfFamily);
    const podCidr = self?.podCidrs.find(isOfFamily);
    const { link, tunnelMtu } = address === undefined ? {} : await wayTo(via, address, family, deps, signal);
    if (tunnelMtu === undefined || address === undefined || podCidr === undefined) {
      const through = link === undefined ? [] : ["dev", link];
      const isRight = before !== undefined && !isTunnel(before) && (link === undefined || before.dev === link);
      if (!isRight) await ip(signal, ...route, ...through, "proto", routeProtocol);
    } else {
      mtus.set(via, tunnelMtu);
      const mtu = Math.min(...[...mtus].flatMap(([to, size]) => (isOfFamily(to) ? [size] : [])));
      await ensureTunnelLink({ family, address, podCidr, port: deps.tunnelPort(), mtu }, deps, signal);
      await addTunnelPeer(via, family, deps, signal);
      await ip(signal, ...route, "dev", tunnelLinks[family], "onlink", "proto", routeProtocol);
    }
    checked.set(via, performance.now());
  }

  return {
    name: "route-pods",
    reconcile: async (signal) => {
      const members = deps.members();
      // The members are not known yet; an empty list never means that there are none.
      if (members.length === 0) return periodMs;
      const wanted = wantedRoutes(selfId, members);
      const state = await deps.encryption.prepare(members, signal);
      const routes = await deps.kernelRoutes();
      const isSame = settled?.routes === routes && settled.state === state;
      if (isSame && isDeepStrictEqual(settled?.wanted, wanted)) return periodMs;
      let isSettled = state !== "preparing";
      const families = new Set(
        members.flatMap(({ podCidrs }) => podCidrs.map((cidr): Family => (cidr.includes(":") ? "-6" : "-4"))),
      );
      const failed: string[] = [];
      // A node that cannot be reached must not keep the routes to the others from being set.
      const attempt = async (route: string, work: Promise<unknown>): Promise<void> => {
        isSettled = false;
        await work.catch((error: unknown) => {
          signal.throwIfAborted();
          failed.push(`${route}: ${errorText(error)}`);
        });
      };
      for (const family of families) {
        const actual = await present(family, signal);
        if (actual.some(isTunnel)) isSettled = false;
        const mine = wanted.filter((route) => route.family === family);
        for (const route of mine) {
          if (state !== "off") {
            const earlier = actual.find(({ to }) => sameRange(to, route.to));
            // Without an earlier route, encrypted packets that the other node does not accept yet interrupt nothing.
            if (earlier !== undefined && (earlier.dev === wireguardLink || state === "preparing")) continue;
            const argv = [family, "route", "replace", route.to, "dev", wireguardLink, "proto", routeProtocol];
            await attempt(`${route.to} via ${route.via}`, ip(signal, ...argv));
            continue;
          }
          const found = actual.find(({ to, via }) => sameRange(to, route.to) && via === route.via);
          if (found !== undefined && isCurrent(found)) continue;
          await attempt(`${route.to} via ${route.via}`, connect(route, found, members, signal));
        }
        for (const { to } of actual.filter((route) => !mine.some((other) => sameRange(other.to, route.to)))) {
          await attempt(to, ip(signal, family, "route", "del", to, "proto", routeProtocol));
        }
      }
      if (failed.length > 0) {
        throw new AppError("unavailable", `cannot route to the Pods of other nodes: ${failed.join("; ")}`, {
          remedy: "Give this machine a route to the addresses of the nodes above.",
        });
      }
      if (isSettled) settled = { wanted, routes, state };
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
