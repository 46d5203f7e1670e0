import type { Condition } from "@k8sd/api-types";

/** A condition, with what its source knows about its cause. */
export interface Finding extends Condition {
  readonly rootCause?: true;
  /** The parts of the node that fail; default: the condition itself. */
  readonly parts?: readonly string[];
}

const ofKubelet = ["APIServerReady", "ControlPlaneAnswers", "k8s-apiserver-proxy", "kubelet"];

/** For each service and condition, what it needs in order to work. A root cause explains all of them. */
const needs: Readonly<Record<string, readonly string[]>> = {
  ServicesRunning: [],
  ServicesStable: ["DatastoreWritable"],
  etcd: [],
  "k8s-datastore": [],
  DatastoreAnswers: ["etcd", "k8s-datastore", "AddressPresent"],
  DatastoreWritable: ["DatastoreAnswers"],
  DatastoreMembersRespond: ["etcd"],
  "kube-apiserver": ["DatastoreWritable"],
  APIServerReady: ["kube-apiserver"],
  "kube-controller-manager": ["APIServerReady"],
  "kube-scheduler": ["APIServerReady"],
  "default-service-account": ["kube-controller-manager"],
  ControlPlaneAnswers: ["AddressPresent"],
  Fencing: [],
  kubelet: ["containerd", "Fencing"],
  NodeReady: ofKubelet,
  LeasesRenewed: [...ofKubelet, "kube-controller-manager", "kube-scheduler"],
  PodNetworkReady: ["APIServerReady", "ControlPlaneAnswers", "k8s-apiserver-proxy", "kube-proxy", "WireGuardConnected"],
  NameServersAnswer: ["PodNetworkReady", "LeasesRenewed", "NodeReady"],
  PodsStart: ["PodNetworkReady", "kubelet"],
  NodesReady: ["APIServerReady"],
  APIServicesAvailable: ["PodNetworkReady", "LeasesRenewed", "NodeReady"],
  PortsOpen: ["AddressPresent", "etcd", "kubelet"],
};

/** The services that still matter after leaving out those that fail because of another one. */
export function withoutDependents(services: readonly string[]): readonly string[] {
  return services.filter((name) => deepestFailure(name, (part) => services.includes(part)) === undefined);
}

/** Puts the causes first, and marks their symptoms, whose advice would mislead. */
export function rootCausesFirst(findings: readonly Finding[]): Condition[] {
  const faults = findings.filter(({ ok, harmless }) => !ok && !harmless);
  const root = faults.find(({ rootCause }) => rootCause);
  const reporterOf = (part: string | undefined): Finding | undefined =>
    faults.find(({ name, parts = [name] }) => part !== undefined && parts.includes(part));

  function causeOf(finding: Finding): string | undefined {
    const { name, ok, rootCause, parts = [name] } = finding;
    if (ok || rootCause) return undefined;
    if (root !== undefined) return Object.hasOwn(needs, name) ? root.name : undefined;
    const causes = parts.map((part) => reporterOf(deepestFailure(part, (each) => reporterOf(each) !== undefined)));
    return causes.every((cause) => cause !== undefined && cause !== finding) ? causes[0]?.name : undefined;
  }

  const causes = findings.map(causeOf);
  const rank = (finding: Finding): number =>
    faults.includes(finding) && finding.rootCause ? 0 : causes.includes(finding.name) ? 1 : 2;
  return findings
    .map((finding, index) => ({ finding, cause: causes[index] }))
    .toSorted((a, b) => rank(a.finding) - rank(b.finding))
    .map(({ finding: { rootCause: _root, parts: _parts, ...condition }, cause }) =>
      cause === undefined ? condition : { ...condition, "caused-by": cause },
    );
}

function deepestFailure(part: string, fails: (part: string) => boolean): string | undefined {
  for (const need of needs[part] ?? []) {
    const found = deepestFailure(need, fails) ?? (fails(need) ? need : undefined);
    if (found !== undefined) return found;
  }
  return undefined;
}
