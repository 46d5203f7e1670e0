import { formatIp, isIpv6, normalizeIp, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { bridgeName } from "../../../core/components/cni-config.ts";
import { matchesLabels } from "../../../core/kube/label-selector.ts";
import type {
  ContainerPort,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  Pod,
} from "../../../core/kube/resources.ts";
import { renderChain } from "../firewall/nft-table.ts";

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
  /** Of a Pod of this node: its interfaces at the bridge. */
  readonly interfaces?: readonly string[];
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

/**
 * Renders the rules for broadcasts and multicasts between the Pods of a node. Their destination names no Pod, so the bridge applies the
 * ingress policies of the Pod behind each interface. `renderPolicies` covers the sender's egress policies.
 */
export function renderBroadcasts(node: string, facts: PolicyFacts): string {
  // Such packets do not cross nodes.
  const local = facts.pods.filter((pod) => pod.node === node);
  const { chains, isolated } = podChains("ingress", local, { ...facts, pods: local }, behindInterfaces);
  const targets = [...isolated].flatMap(([{ interfaces = [], addresses }, chain]) =>
    interfaces.map((name) => ({ name: `"${name}"`, addresses, chain })),
  );
  if (targets.length === 0) return "";
  const lines = [
    "type filter hook forward priority -200; policy accept;",
    "ether type arp accept",
    "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept",
    // `renderPolicies` decides about packets to a Pod's own address.
    ...families.flatMap((family) => {
      const own = targets.flatMap(({ name, addresses }) =>
        addresses.filter((address) => familyOf(address) === family).map((address) => `${name} . ${address}`),
      );
      return own.length === 0 ? [] : [`oifname . ${family === 4 ? "ip" : "ip6"} daddr { ${own.join(", ")} } accept`];
    }),
    `oifname vmap { ${targets.map(({ name, chain }) => `${name} : goto ${chain}`).join(", ")} }`,
  ];
  return chains + renderChain("broadcasts", lines);
}

/** Matches the packets that go to one of these Pods; nothing when none can get any. */
type Receiving = (pods: readonly PolicyPod[], family: Family) => readonly string[];

const atAddresses: Receiving = (pods, family) => amongAddresses(`${family === 4 ? "ip" : "ip6"} daddr`, pods, family);

const behindInterfaces: Receiving = (pods) => {
  const names = pods.flatMap(({ interfaces = [] }) => interfaces.map((name) => `"${name}"`));
  return names.length === 0 ? [] : [`oifname { ${names.join(", ")} }`];
};

/** @returns the chains that accept what the policies allow and drop the rest, and the chain of each Pod that a policy selects */
function podChains(direction: Direction, local: readonly PolicyPod[], facts: PolicyFacts, receiving: Receiving) {
  const policies = facts.policies.filter((policy) => appliesTo(policy, direction));
  /** Chains by the policies that they call, because most Pods of a namespace have the same. */
  const names = new Map<string, string>();
  const used = new Set<number>();
  const isolated = new Map<PolicyPod, string>();
  for (const pod of local) {
    const own = policies.flatMap((policy, at) => (selects(policy, pod) ? [at] : []));
    if (own.length === 0) continue;
    const key = own.join(" ");
    const name = names.get(key) ?? `${direction}-pods-${names.size}`;
    names.set(key, name);
    for (const at of own) used.add(at);
    isolated.set(pod, name);
  }
  const policyChain = (at: number): string => `${direction}-policy-${at}`;
  const chains = [
    ...[...used].map((at) =>
      renderChain(policyChain(at), policyRules(policies[at] ?? {}, direction, local, facts, receiving)),
    ),
    ...[...names].map(([key, name]) =>
      renderChain(name, [...key.split(" ").map((at) => `jump ${policyChain(Number(at))}`), "counter drop"]),
    ),
  ].join("");
  return { chains, isolated };
}

function directionChains(direction: Direction, local: readonly PolicyPod[], facts: PolicyFacts): string {
  const { chains, isolated } = podChains(direction, local, facts, atAddresses);
  const targets = new Map([...isolated].flatMap(([pod, name]) => pod.addresses.map((address) => [address, name])));
  if (targets.size === 0) return "";
  const lines = [
    `type filter hook forward priority ${direction === "egress" ? -2 : -1}; policy accept;`,
    "ct direction reply accept",
    "ct state related accept",
    // IPv6 finds neighbours with these.
    "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert } accept",
    // Pods of a node share a link, and no policy knows their addresses there. This hook may also see other bridges.
    `iifname "${bridgeName}" ip6 saddr fe80::/10 drop`,
    `iifname "${bridgeName}" ip6 daddr { fe80::/10, ff02::/16 } drop`,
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
  ];
  return chains + renderChain(direction, lines);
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
  receiving: Receiving,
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
      const services =
        ports.length === 0
          ? [""]
          : ports.flatMap((port) => portMatches(port, receivers, (pods) => receiving(pods, family)));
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
  goingTo: (pods: readonly PolicyPod[]) => readonly string[],
): readonly string[] {
  const name = protocol.toLowerCase();
  if (port === undefined) return [`meta l4proto ${name}`];
  if (typeof port === "number")
    return [`${name} dport ${endPort === undefined || endPort === port ? port : `${port}-${endPort}`}`];
  const hasPort = ({ name: own, protocol: of = "TCP" }: ContainerPort): boolean => own === port && of === protocol;
  const numbers = new Set(
    receivers.flatMap(({ ports }) => ports.filter(hasPort).map(({ containerPort }) => containerPort)),
  );
  return [...numbers].flatMap((number) => {
    const pods = receivers.filter(({ ports }) => ports.some((each) => hasPort(each) && each.containerPort === number));
    return goingTo(pods).map((place) => `${place} ${name} dport ${number}`);
  });
}

function familyOf(address: string): Family {
  return isIpv6(address) ? 6 : 4;
}
