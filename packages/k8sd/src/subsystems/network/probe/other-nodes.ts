import { isKind } from "@k8sd/lib/app-error.ts";
import { contains, formatIp, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodeReadiness } from "../../../core/kube/node-readiness.ts";
import { nodes } from "../../../core/kube/resources.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { probeAnnotation } from "./pod-probe.ts";

export interface OtherProbe {
  /** Name of the node. */
  readonly node: string;
  readonly addresses: readonly string[];
}

/** Nodes that are asked at a time, so that the cost does not grow with the cluster. */
const atOnce = 3;

export interface OtherPodProbesDeps {
  readonly members: () => readonly KnownMember[];
  /** False for a node that is off or cut off, of which other conditions tell. */
  readonly isAlive: (id: string) => boolean;
  /** The API server as a user that may read all Nodes. */
  readonly kube: () => Promise<KubeClient>;
}

/** Finds the probes of other nodes, a few each time in turn. */
export function createOtherPodProbes(selfId: string, { members, isAlive, kube }: OtherPodProbesDeps) {
  const known = new Map<string, OtherProbe>();
  let turn = 0;

  const candidates = (): readonly string[] =>
    members()
      .filter(({ id, state, podCidrs }) => id !== selfId && state === "active" && podCidrs.length > 0 && isAlive(id))
      .map(({ name }) => name);

  async function read(names: readonly string[], signal: AbortSignal): Promise<readonly OtherProbe[]> {
    if (names.length === 0) return [];
    using client = await kube();
    const found = await Promise.all(
      names.map(async (name): Promise<readonly OtherProbe[]> => {
        const node = await client.get(nodes, { name }, { signal }).catch((error: unknown) => {
          if (isKind(error, "not-found")) return undefined;
          throw error;
        });
        const podCidrs = members().find((member) => member.name === name && member.state === "active")?.podCidrs ?? [];
        const addresses = addressesIn(node?.metadata?.annotations?.[probeAnnotation] ?? "", podCidrs);
        if (node === undefined || !nodeReadiness(name, node).ok || addresses.length === 0) known.delete(name);
        else known.set(name, { node: name, addresses });
        const probe = known.get(name);
        return probe === undefined ? [] : [probe];
      }),
    );
    return found.flat();
  }

  return {
    /**
     * @param first names of nodes that come before the others, because they did not answer
     * @param urgent names of nodes that are included however many they are
     */
    async next(
      first: readonly string[],
      signal: AbortSignal,
      urgent: readonly string[] = [],
    ): Promise<readonly OtherProbe[]> {
      const names = candidates();
      const rest = names.filter((name) => !first.includes(name));
      const start = rest.length === 0 ? 0 : turn++ % Math.ceil(rest.length / atOnce);
      const inTurn = [
        ...names.filter((name) => first.includes(name)).slice(0, atOnce),
        ...rest.slice(start * atOnce, (start + 1) * atOnce),
      ];
      const chosen = [...new Set([...inTurn, ...names.filter((name) => urgent.includes(name))])];
      await read(
        chosen.filter((name) => !known.has(name)),
        signal,
      );
      return chosen.flatMap((name) => known.get(name) ?? []);
    },
    /** The present addresses of those whose node is alive, ready and has a probe. */
    again(names: readonly string[], signal: AbortSignal): Promise<readonly OtherProbe[]> {
      const alive = candidates();
      return read(
        names.filter((name) => alive.includes(name)),
        signal,
      );
    },
  };
}

/** A kubelet can write any text into the annotation, so only one address from each of its node's ranges counts. */
function addressesIn(annotation: string, podCidrs: readonly string[]): readonly string[] {
  const ips = annotation.split(",", 16).flatMap((text) => parseIp(text) ?? []);
  return podCidrs.flatMap((cidr) => {
    const range = parseCidr(cidr);
    const ip = range && ips.find((each) => contains(range, each));
    return ip === undefined ? [] : [formatIp(ip)];
  });
}

export type OtherPodProbes = ReturnType<typeof createOtherPodProbes>;
