import { normalizeIp, parseIp } from "@k8sd/lib/ip.ts";
import type { ContainerPort, Pod } from "../../../core/kube/resources.ts";
import type { PodLink } from "../cni/pod-links.ts";

export type Labels = Readonly<Record<string, string>>;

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

/** @returns undefined for a Pod that never has an address of its own or has none any more */
export function policyPod({ metadata = {}, spec, status = {} }: Pod): PolicyPod | undefined {
  // The address of a Pod that has ended may belong to another one.
  const hasEnded = status.phase === "Succeeded" || status.phase === "Failed";
  if (spec?.hostNetwork === true || hasEnded) return undefined;
  const given = new Set([...(status.podIPs ?? []).map(({ ip }) => ip), status.podIP]);
  const addresses = [...given].flatMap((ip) => (ip !== undefined && parseIp(ip) ? normalizeIp(ip) : []));
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  return {
    uid: metadata.uid ?? "",
    node: spec?.nodeName ?? "",
    namespace: metadata.namespace ?? "",
    labels: metadata.labels ?? {},
    // Unlike the results of `flatMap`, copies have no spare capacity.
    addresses: [...new Set(addresses)].slice(),
    ports: containers.flatMap(({ ports = [] }) => ports.filter(({ name }) => name !== undefined)).slice(),
  };
}

/** The network plugins know the addresses of this node's Pods before the API server does. */
export function withLinks(pod: PolicyPod, links: readonly PodLink[] | undefined): PolicyPod {
  if (links === undefined) return pod;
  const addresses = [...new Set(links.flatMap((link) => link.addresses.map(normalizeIp)))];
  return { ...pod, addresses, interfaces: links.flatMap(({ port }) => port ?? []) };
}
