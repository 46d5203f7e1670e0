import type {
  LabelSelector,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from "../../../core/kube/resources.ts";

export type Direction = "ingress" | "egress";

/** A NetworkPolicy, reduced to what it means for packets. */
export interface Policy {
  readonly namespace: string;
  readonly name: string;
  readonly podSelector: LabelSelector;
  /** For each direction in which it isolates its Pods. None are kept of a policy that exceeds a limit alone. */
  readonly rules: Readonly<Partial<Record<Direction, readonly Rule[]>>>;
  readonly size: Size;
}

/** An empty list allows everything. */
export interface Rule {
  readonly peers: readonly NetworkPolicyPeer[];
  readonly ports: readonly NetworkPolicyPort[];
}

/**
 * For all policies of one namespace that select Pods of one node. They bound the time in which the kernel takes a namespace's rules, and
 * other namespaces wait.
 */
const limits = {
  rules: { most: 2_000, what: "rules, peers with selectors, CIDRs with exceptions and port ranges" },
  values: { most: 20_000, what: "CIDRs, ports and label values" },
  addresses: { most: 100_000, what: "addresses of selected Pods" },
} as const;

export type Size = Readonly<Record<keyof typeof limits, number>>;

export const noSize: Size = { rules: 0, values: 0, addresses: 0 };

export function sumOf(a: Size, b: Partial<Size>): Size {
  const { rules = 0, values = 0, addresses = 0 } = b;
  return { rules: a.rules + rules, values: a.values + values, addresses: a.addresses + addresses };
}

/** @returns the limit that a namespace of this size exceeds */
export function excessOf(size: Size): string | undefined {
  const key = (["rules", "values", "addresses"] as const).find((each) => size[each] > limits[each].most);
  if (key === undefined) return undefined;
  return `the policies of one namespace may have ${limits[key].most.toLocaleString("en-US")} ${limits[key].what}`;
}

/** The largest share of a limit. */
export const shareOf = ({ rules, values }: Size): number =>
  Math.max(rules / limits.rules.most, values / limits.values.most);

export function readPolicy({ metadata = {}, spec = {} }: NetworkPolicy): Policy {
  // The API server fills in `policyTypes`.
  const { policyTypes = spec.egress === undefined ? ["Ingress"] : ["Ingress", "Egress"], podSelector = {} } = spec;
  const ingress = (spec.ingress ?? []).map(({ from = [], ports = [] }) => ({ peers: from, ports }));
  const egress = (spec.egress ?? []).map(({ to = [], ports = [] }) => ({ peers: to, ports }));
  const rulesOf = (keep: (rules: readonly Rule[]) => readonly Rule[]): Policy["rules"] => ({
    ...(policyTypes.includes("Ingress") && { ingress: keep(ingress) }),
    ...(policyTypes.includes("Egress") && { egress: keep(egress) }),
  });
  const rules = rulesOf((all) => all);
  const size = sizeOf(Object.values(rules).flat());
  const { namespace = "", name = "" } = metadata;
  return { namespace, name, podSelector, size, rules: excessOf(size) === undefined ? rules : rulesOf(() => []) };
}

function sizeOf(all: readonly Rule[]): Size {
  let [rules, values] = [all.length, 0];
  for (const { peers, ports } of all) {
    for (const { ipBlock, podSelector, namespaceSelector } of peers) {
      const exceptions = ipBlock?.except?.length ?? 0;
      if (ipBlock === undefined || exceptions > 0) rules++;
      values += ipBlock === undefined ? valuesOf(podSelector) + valuesOf(namespaceSelector) : 1 + exceptions;
    }
    rules += ports.filter(({ endPort }) => endPort !== undefined).length;
    values += ports.length;
  }
  return { rules, values, addresses: 0 };
}

function valuesOf({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): number {
  return matchExpressions.reduce((sum, { values }) => sum + (values?.length ?? 1), Object.keys(matchLabels).length);
}
