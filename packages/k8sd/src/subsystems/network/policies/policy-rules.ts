import { formatIp, normalizeIp, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { matchesLabels } from "../../../core/kube/label-selector.ts";
import type {
  ContainerPort,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  Pod,
} from "../../../core/kube/resources.ts";

type Labels = Readonly<Record<string, string>>;

/** What policies need to know of a Pod. */
export interface PolicyPod {
  readonly uid: string;
  readonly node: string;
  readonly namespace: string;
  readonly labels: Labels;
  /** Empty until the API server knows them. */
  readonly addresses: readonly string[];
  /** Those with a name. */
  readonly ports: readonly ContainerPort[];
}

export interface PolicyFacts {
  readonly policies: readonly NetworkPolicy[];
  readonly pods: readonly PolicyPod[];
  /** Labels by name. */
  readonly namespaces: ReadonlyMap<string, Labels>;
}

type Direction = "ingress" | "egress";
type Family = 4 | 6;
const families = [4, 6] as const;
const directions = ["egress", "ingress"] as const;

/** @returns undefined for a Pod that never has an address of its own or has none any more */
export function policyPod({ metadata = {}, spec, status = {} }: Pod): PolicyPod | undefined {
  const given = [...(status.podIPs ?? []).map(({ ip }) => ip), status.podIP];
  const addresses = given.flatMap((ip) => (ip !== undefined && parseIp(ip) ? normalizeIp(ip) : []));
  // The address of a Pod that has ended may belong to another one.
  const hasEnded = status.phase === "Succeeded" || status.phase === "Failed";
  if (spec?.hostNetwork === true || hasEnded) return undefined;
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  return {
    uid: metadata.uid ?? "",
    node: spec?.nodeName ?? "",
    namespace: metadata.namespace ?? "",
    labels: metadata.labels ?? {},
    addresses: [...new Set(addresses)],
    ports: containers.flatMap(({ ports = [] }) => ports.filter(({ name }) => name !== undefined)),
  };
}

/**
 * Renders the rules for the Pods of a node as chains of nftables.
 *
 * Rules see packets that one Pod or machine sends to another through this node, after kube-proxy has replaced the address of a Service.
 * Traffic between a Pod and its own node is always allowed. Only packets of the side that opened a connection are compared, but each of
 * them, so that a new policy also ends connections that exist.
 * @returns an empty text when no policy applies to a Pod of this node
 */
export function renderPolicies(node: string, facts: PolicyFacts): string {
  const local = facts.pods.filter((pod) => pod.node === node);
  return directions.map((direction) => directionChains(direction, local, facts)).join("");
}

function directionChains(direction: Direction, local: readonly PolicyPod[], facts: PolicyFacts): string {
  const policies = facts.policies.filter((policy) => appliesTo(policy, direction));
  /** Chains by the policies that they call, because most Pods of a namespace have the same. */
  const chains = new Map<string, string>();
  const used = new Set<number>();
  const targets = new Map<string, string>();
  for (const pod of local) {
    const own = policies.flatMap((policy, at) => (selects(policy, pod) ? [at] : []));
    if (own.length === 0) continue;
    const key = own.join(" ");
    const name = chains.get(key) ?? `${direction}-pods-${chains.size}`;
    chains.set(key, name);
    for (const at of own) used.add(at);
    for (const address of pod.addresses) targets.set(address, name);
  }
  if (targets.size === 0) return "";
  const policyChain = (at: number): string => `${direction}-policy-${at}`;
  return [
    ...[...used].map((at) => chain(policyChain(at), policyRules(policies[at] ?? {}, direction, local, facts))),
    ...[...chains].map(([key, name]) =>
      chain(name, [...key.split(" ").map((at) => `jump ${policyChain(Number(at))}`), "counter drop"]),
    ),
    chain(direction, [
      `type filter hook forward priority ${direction === "egress" ? -2 : -1}; policy accept;`,
      "ct direction reply accept",
      "ct state related accept",
      // IPv6 finds neighbours with these.
      "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert } accept",
      // Pods of a node share a link, and no policy knows their addresses there.
      "ip6 saddr fe80::/10 drop",
      "ip6 daddr { fe80::/10, ff02::/16 } drop",
      ...families.flatMap((family) => {
        const own = [...targets].filter(([address]) => familyOf(address) === family);
        if (own.length === 0) return [];
        const ip = family === 4 ? "ip" : "ip6";
        const side = direction === "egress" ? "saddr" : "daddr";
        return [
          // A Pod always reaches itself, also through its Service.
          `${ip} saddr . ${ip} daddr { ${own.map(([address]) => `${address} . ${address}`).join(", ")} } accept`,
          `${ip} ${side} vmap { ${own.map(([address, name]) => `${address} : goto ${name}`).join(", ")} }`,
        ];
      }),
    ]),
  ].join("");
}

function chain(name: string, lines: readonly string[]): string {
  return `\tchain ${name} {\n${lines.map((line) => `\t\t${line}\n`).join("")}\t}\n`;
}

/** The API server fills in `policyTypes`. */
function appliesTo({ spec = {} }: NetworkPolicy, direction: Direction): boolean {
  const { policyTypes = spec.egress === undefined ? ["Ingress"] : ["Ingress", "Egress"] } = spec;
  return policyTypes.includes(direction === "ingress" ? "Ingress" : "Egress");
}

function selects({ metadata, spec = {} }: NetworkPolicy, pod: PolicyPod): boolean {
  return pod.namespace === metadata?.namespace && matchesLabels(spec.podSelector ?? {}, pod.labels);
}

function policyRules(
  policy: NetworkPolicy,
  direction: Direction,
  local: readonly PolicyPod[],
  facts: PolicyFacts,
): readonly string[] {
  const { ingress = [], egress = [] } = policy.spec ?? {};
  const namespace = policy.metadata?.namespace ?? "";
  const rules =
    direction === "ingress"
      ? ingress.map(({ from = [], ports = [] }) => ({ peers: from, ports }))
      : egress.map(({ to = [], ports = [] }) => ({ peers: to, ports }));
  const lines = rules.flatMap(({ peers, ports }) => {
    const found = facts.pods.filter((pod) => peers.some((peer) => isPeer(peer, namespace, pod, facts)));
    /** Pods that the packets go to, whose containers tell the number of a port with a name. */
    const receivers =
      direction === "ingress" ? local.filter((pod) => selects(policy, pod)) : peers.length === 0 ? facts.pods : found;
    return families.flatMap((family) => {
      const side = `${family === 4 ? "ip" : "ip6"} ${direction === "ingress" ? "saddr" : "daddr"}`;
      const places =
        peers.length === 0
          ? [""]
          : [...amongAddresses(side, found, family), ...peers.flatMap((peer) => blockMatch(side, peer, family))];
      const services = ports.length === 0 ? [""] : ports.flatMap((port) => portMatches(port, receivers, family));
      return places.flatMap((place) => services.map((service) => `${place} ${service} accept`.trim()));
    });
  });
  return [...new Set(lines.map((line) => line.replaceAll(/ +/g, " ")))];
}

function isPeer(
  { podSelector, namespaceSelector, ipBlock }: NetworkPolicyPeer,
  namespace: string,
  pod: PolicyPod,
  { namespaces }: PolicyFacts,
): boolean {
  if (ipBlock !== undefined) return false;
  const isNamespace =
    namespaceSelector === undefined
      ? pod.namespace === namespace
      : matchesLabels(namespaceSelector, namespaces.get(pod.namespace) ?? {});
  return isNamespace && matchesLabels(podSelector ?? {}, pod.labels);
}

/** @returns nothing when no Pod has an address of the family */
function amongAddresses(side: string, pods: readonly PolicyPod[], family: Family): readonly string[] {
  const addresses = new Set(pods.flatMap((pod) => pod.addresses.filter((address) => familyOf(address) === family)));
  return addresses.size === 0 ? [] : [`${side} { ${[...addresses].join(", ")} }`];
}

function blockMatch(side: string, { ipBlock }: NetworkPolicyPeer, family: Family): readonly string[] {
  const block = rangeText(ipBlock?.cidr ?? "", family);
  if (block === undefined) return [];
  const except = (ipBlock?.except ?? []).flatMap((cidr) => rangeText(cidr, family) ?? []);
  return [[`${side} ${block}`, ...except.map((cidr) => `${side} != ${cidr}`)].join(" ")];
}

/** Rewritten, because nft reads some texts in another way than Kubernetes. */
function rangeText(cidr: string, family: Family): string | undefined {
  const range = parseCidr(cidr);
  return range?.family === family ? `${formatIp({ family, value: range.first })}/${range.prefix}` : undefined;
}

function portMatches(
  { protocol = "TCP", port, endPort }: NetworkPolicyPort,
  receivers: readonly PolicyPod[],
  family: Family,
): readonly string[] {
  const name = protocol.toLowerCase();
  if (port === undefined) return [`meta l4proto ${name}`];
  if (typeof port === "number")
    return [`${name} dport ${endPort === undefined || endPort === port ? port : `${port}-${endPort}`}`];
  const hasPort = ({ name: own, protocol: of = "TCP" }: ContainerPort): boolean => own === port && of === protocol;
  const numbers = new Set(
    receivers.flatMap(({ ports }) => ports.filter(hasPort).map(({ containerPort }) => containerPort)),
  );
  const to = `${family === 4 ? "ip" : "ip6"} daddr`;
  return [...numbers].flatMap((number) => {
    const pods = receivers.filter(({ ports }) => ports.some((each) => hasPort(each) && each.containerPort === number));
    return amongAddresses(to, pods, family).map((place) => `${place} ${name} dport ${number}`);
  });
}

function familyOf(address: string): Family {
  return address.includes(":") ? 6 : 4;
}
