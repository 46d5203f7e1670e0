import type { Pause } from "@k8sd/lib/time-slices.ts";
import { matchesLabels } from "../../../core/kube/label-selector.ts";
import type { NetworkPolicyPeer, NetworkPolicyPort } from "../../../core/kube/resources.ts";
import { addressesOf, type Hooks } from "./hooks.ts";
import { addressField, type Family, matchCidrs } from "./match-cidrs.ts";
import type { PodSet } from "./pod-sets.ts";
import type { Direction, Policy, Rule } from "./policy.ts";
import { type Chain, nameAfter } from "./ruleset.ts";

/** The chains that accept what one policy allows in one direction. They do not depend on Pods, which are in the sets. */
export interface PolicyRules {
  /** The name of the first chain. */
  readonly entry: string;
  readonly chains: ReadonlyMap<string, Chain>;
  readonly sets: readonly PodSet[];
}

/** A match for packets, and the set that it refers to. */
interface Match {
  readonly text: string;
  readonly set?: PodSet;
}

/** Each rule's peers jump to one chain for its ports, so the size is the sum of both and not their product. */
export async function renderPolicy(
  policy: Policy,
  direction: Direction,
  hooks: Hooks,
  pause: Pause,
): Promise<PolicyRules> {
  const chains = new Map<string, Chain>();
  const sets: PodSet[] = [];
  const withVerdict = (matches: readonly Match[], verdict: string): readonly string[] =>
    matches.map(({ text, set }) => {
      if (set !== undefined) sets.push(set);
      return `${text} ${verdict}`.trimStart();
    });

  async function render({ peers, ports }: Rule): Promise<readonly string[]> {
    const named = matchNamedPorts(ports, direction === "ingress" ? policy.namespace : undefined, hooks);
    const portRules = withVerdict(ports.length === 0 ? [{ text: "" }] : [...matchPorts(ports), ...named], "accept");
    if (peers.length === 0) return portRules;
    const side = direction === "ingress" ? "saddr" : "daddr";
    const places: Match[] = (await matchCidrs(peers, side, hooks.matters, pause)).map((text) => ({ text }));
    for (const peer of peers.filter(({ ipBlock }) => ipBlock === undefined)) {
      for (const family of hooks.families) {
        const set = peerSet(peer, policy.namespace, family);
        places.push({ text: `${addressField(family, side)} @${set.name}`, set });
      }
      await pause();
    }
    if (ports.length === 0) return withVerdict(places, "accept");
    const name = nameAfter("ports", portRules);
    chains.set(name, { rules: portRules });
    return withVerdict(places, `jump ${name}`);
  }

  const rules = new Set<string>();
  for (const rule of policy.rules[direction] ?? []) {
    for (const line of await render(rule)) rules.add(line);
    await pause();
  }
  const title = `${direction}/${policy.namespace}/${policy.name}`;
  // The kernel takes names of up to 255 characters.
  const entry = /^[\w/.-]{1,255}$/.test(title) ? title : nameAfter(direction, title);
  return { entry, chains: chains.set(entry, { rules: [...rules] }), sets };
}

function peerSet({ podSelector = {}, namespaceSelector }: NetworkPolicyPeer, own: string, family: Family): PodSet {
  return {
    name: nameAfter(`pods${family}`, [namespaceSelector ?? own, podSelector]),
    type: `ipv${family}_addr`,
    covers: (namespace, labels) =>
      namespaceSelector === undefined ? namespace === own : matchesLabels(namespaceSelector, labels),
    elementsOf: (pod) => (matchesLabels(podSelector, pod.labels) ? addressesOf(pod, family) : []),
  };
}

const protocolOf = ({ protocol = "TCP" }: { readonly protocol?: string }): string => protocol.toLowerCase();

/** Ranges get rules of their own, because a set of intervals slows each run of nft. */
function matchPorts(ports: readonly NetworkPolicyPort[]): readonly Match[] {
  return [...Map.groupBy(ports, protocolOf)].flatMap(([protocol, all]) => {
    if (all.some(({ port }) => port === undefined)) return [{ text: `meta l4proto ${protocol}` }];
    const [single, ranges] = [new Set<number>(), new Set<string>()];
    for (const { port, endPort = port } of all) {
      if (typeof port !== "number") continue;
      if (endPort === port) single.add(port);
      else ranges.add(`${port}-${endPort}`);
    }
    const singles = single.size > 1 ? [`{ ${[...single].join(", ")} }`] : single;
    return [...singles, ...ranges].map((text) => ({ text: `${protocol} dport ${text}` }));
  });
}

/**
 * A name means the number that the receiving Pod gives to it.
 * @param namespace of the receivers, if they are the policy's own Pods on this node
 */
function matchNamedPorts(
  ports: readonly NetworkPolicyPort[],
  namespace: string | undefined,
  hooks: Hooks,
): readonly Match[] {
  const names = new Set(
    ports.flatMap((each) => (typeof each.port === "string" ? `${protocolOf(each)} ${each.port}` : [])),
  );
  if (names.size === 0) return [];
  return hooks.receivers.map(({ field, type, valuesOf }) => {
    const set: PodSet = {
      name: nameAfter("named-ports", [type, namespace, [...names]]),
      type: `${type} . inet_proto . inet_service`,
      covers: (each) => each === (namespace ?? each),
      elementsOf: (pod) =>
        namespace !== undefined && pod.node !== hooks.node
          ? []
          : pod.ports
              .filter((port) => names.has(`${protocolOf(port)} ${port.name}`))
              .flatMap((port) =>
                valuesOf(pod).map((value) => `${value} . ${protocolOf(port)} . ${port.containerPort}`),
              ),
    };
    return { text: `${field} . meta l4proto . th dport @${set.name}`, set };
  });
}
