import { contains, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import type { Logger } from "pino";
import { defaultPorts } from "../../../core/config/defaults.ts";
import type { Host } from "../../../core/host/host.ts";
import type { Route } from "../routing/route-pods.ts";
import type { TunnelChoice } from "../routing/tunnel-choice.ts";
import { type Family, tunnelLinks } from "../routing/tunnels.ts";
import { askNetwork } from "./ask-network.ts";
import { type AskAgain, createOffloadTrial, type Probed } from "./offload-trial.ts";
import type { Target } from "./targets.ts";

export interface WaysReviewDeps {
  readonly host: Pick<Host, "run">;
  readonly routes: () => readonly Route[];
  readonly choice: Pick<TunnelChoice, "probed" | "wayTo" | "advice" | "takeUrgent">;
  readonly log: Logger;
}

/** Acts on the probe's results for other nodes: votes for tunnels, and tries tunnels without offloads. */
export function createWaysReview({ host, routes, choice, log }: WaysReviewDeps) {
  const trials = {
    "-4": createOffloadTrial(tunnelLinks["-4"], host, log),
    "-6": createOffloadTrial(tunnelLinks["-6"], host, log),
  };

  function routeTo(address: string): Route | undefined {
    const ip = parseIp(address);
    return routes().find(({ to }) => {
      const range = parseCidr(to);
      return ip !== undefined && range !== undefined && contains(range, ip);
    });
  }

  /** The IP family of the tunnel that leads to an address. */
  function tunnelTo(address: string): Family | undefined {
    const route = routeTo(address);
    const way = route && choice.wayTo(route.to);
    return way === "tunnel" || way === "remote" ? route?.family : undefined;
  }

  /** No tunnel helps between two machines that do not reach each other. */
  async function onReachableNodes(targets: readonly Target[], signal: AbortSignal): Promise<readonly Target[]> {
    const asked = targets.flatMap((target) => {
      const address = routeTo(target.address)?.via;
      return address === undefined ? [] : [{ target, protocol: "tcp" as const, address, port: defaultPorts.kubelet }];
    });
    const answers = await askNetwork(asked, host.run, signal);
    return asked.flatMap(({ target }, at) => (answers[at] === "silent" ? [] : [target]));
  }

  return {
    takeUrgent: choice.takeUrgent,

    /** @param beganAt start of the probe, as `performance.now()` */
    async take(probed: Probed, beganAt: number, ask: AskAgain, signal: AbortSignal): Promise<void> {
      const { reached } = probed;
      const lost = await onReachableNodes(probed.lost, signal);
      for (const target of [...reached, ...lost]) {
        const route = routeTo(target.address);
        if (route !== undefined) choice.probed(route.to, reached.includes(target), beganAt);
      }
      for (const family of ["-4", "-6"] as const) {
        const isBehind = ({ address }: Target): boolean => tunnelTo(address) === family;
        await trials[family].follow({ reached: reached.filter(isBehind), lost: lost.filter(isBehind) }, ask, signal);
      }
    },

    /** More sentences for the status about the address of another node's Pod. */
    advice(address: string): readonly string[] {
      const [route, family] = [routeTo(address), tunnelTo(address)];
      return [route && choice.advice(route.to), family && trials[family].advice()].flatMap((text) => text ?? []);
    },
  };
}

export type WaysReview = ReturnType<typeof createWaysReview>;
