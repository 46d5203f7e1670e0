import { contains, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { nodeReadiness } from "../../../core/kube/node-readiness.ts";
import type { EndpointSlice, Node, Service } from "../../../core/kube/resources.ts";
import { keyOf } from "../common/list-all.ts";
import { writerOf } from "../common/patch-objects.ts";
import { excludedLabel } from "../load-balancer/observe.ts";
import { portsOf, reportOf, reservedFor, usesIpvs } from "./ports.ts";

export interface AddressInput {
  readonly config: ResolvedClusterConfig;
  /** Of type LoadBalancer. */
  readonly services: readonly Service[];
  readonly machines: readonly Node[];
  /** Of the Services with the traffic policy Local. */
  readonly slices: readonly EndpointSlice[];
}

export interface Assignment {
  readonly service: Service;
  /** Empty without a refusal while no node has checked the ports. */
  readonly addresses: readonly string[];
  readonly refusal?: Refusal;
}

interface Refusal {
  readonly reason: string;
  readonly message: string;
}

export const serviceLabel = "kubernetes.io/service-name";

export function addressesOf({ status }: Service): readonly string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []);
}

export function hasNodeAddresses({ metadata }: Service): boolean {
  return writerOf(metadata, "status", "loadBalancer", "ingress") === "k8sd";
}

/** Gives the nodes' addresses to the Services that no other load balancer serves. A port stays with the Service that has it. */
export function planAddresses({ config, services, machines, slices }: AddressInput): readonly Assignment[] {
  const taken = new Map<string, string>();
  const usable = machines.filter(
    (node) => node.metadata?.labels?.[excludedLabel] === undefined && !hasPodAddress(node, config),
  );
  const rank = (service: Service): string =>
    `${hasNodeAddresses(service) ? 0 : 1} ${service.metadata?.creationTimestamp} ${keyOf(service)}`;
  return services
    .filter(isUnserved)
    .toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1))
    .map((service) => {
      const ports = portsOf(service);
      const refusal = refuseIpvs(machines) ?? refusePorts(ports, taken, config) ?? refuseNodes(service, usable);
      if (refusal !== undefined) return { service, addresses: [], refusal };
      for (const port of ports) taken.set(port, keyOf(service));
      const open = usable.filter((node) => accepts(node, service));
      return {
        service,
        addresses: bestNodes(service, open, slices)
          .flatMap((node) => nodeIps(node, service))
          .sort(),
      };
    });
}

/** Clients outside of the cluster do not reach a worker behind NAT at its address. */
function hasPodAddress({ status }: Node, { network }: ResolvedClusterConfig): boolean {
  const ip = parseIp(status?.addresses?.find(({ type }) => type === "InternalIP")?.address ?? "");
  return ip !== undefined && network.enabled && validCidrs(network["pod-cidr"]).some((range) => contains(range, ip));
}

/** MetalLB leaves its addresses behind when its last pool is gone. */
function isUnserved(service: Service): boolean {
  if (service.spec?.loadBalancerClass !== undefined) return false;
  const wasInPool = service.metadata?.annotations?.["metallb.io/ip-allocated-from-pool"] !== undefined;
  return addressesOf(service).length === 0 || hasNodeAddresses(service) || wasInPool;
}

const ownAddress = "Choose another port, or set load-balancer.cidrs to give the Service an address of its own.";

function refuseIpvs(machines: readonly Node[]): Refusal | undefined {
  const node = machines.find(usesIpvs)?.metadata?.name;
  if (node === undefined) return undefined;
  const message = `kube-proxy on ${node} uses IPVS, which cannot serve the nodes' addresses. Set load-balancer.cidrs, or change its --proxy-mode.`;
  return { reason: "ProxyMode", message };
}

function refusePorts(
  ports: readonly string[],
  taken: ReadonlyMap<string, string>,
  config: ResolvedClusterConfig,
): Refusal | undefined {
  for (const port of ports) {
    const [purpose, holder] = [reservedFor(port, config), taken.get(port)];
    if (purpose !== undefined) {
      return { reason: "PortReserved", message: `port ${port} of the nodes is reserved for ${purpose}. ${ownAddress}` };
    }
    if (holder !== undefined) {
      return { reason: "PortInUse", message: `the Service ${holder} has port ${port} of the nodes. ${ownAddress}` };
    }
  }
  return undefined;
}

function refuseNodes(service: Service, usable: readonly Node[]): Refusal | undefined {
  const fitting = usable.filter((node) => nodeIps(node, service).length > 0);
  if (fitting.length === 0) {
    const wanted = service.spec?.loadBalancerIP;
    const message = wanted
      ? `no node has the address ${wanted}. Remove spec.loadBalancerIP, or add the address to load-balancer.cidrs.`
      : `no node without the label ${excludedLabel} has an address of its IP family.`;
    return { reason: "NoNode", message };
  }
  const clashes = fitting.map((node) => portsOf(service).find((port) => reportOf(node).used.includes(port)));
  if (clashes.includes(undefined)) return undefined;
  const message = `a program or Pod on ${fitting[0]?.metadata?.name} uses port ${clashes[0]}; 'ss -tulnp' there names the program. Stop it, or set load-balancer.cidrs to give the Service an address of its own.`;
  return { reason: "PortInUse", message };
}

/** A node that has the Service keeps it while it checks an added port. */
function accepts(node: Node, service: Service): boolean {
  const [{ free, used }, ports] = [reportOf(node), portsOf(service)];
  if (ports.some((port) => used.includes(port))) return false;
  const hasIt = hasNodeAddresses(service) && nodeIps(node, service).some((ip) => addressesOf(service).includes(ip));
  return hasIt || ports.every((port) => free.includes(port));
}

/** Leaves out nodes that would not respond, unless none is left: a Service keeps its address while its Pods restart. */
function bestNodes(service: Service, open: readonly Node[], slices: readonly EndpointSlice[]): readonly Node[] {
  const { name, namespace } = service.metadata ?? {};
  const withPods = slices
    .filter(({ metadata }) => metadata?.namespace === namespace && metadata?.labels?.[serviceLabel] === name)
    .flatMap(servingNodes);
  const isLocal = service.spec?.externalTrafficPolicy === "Local";
  const best = open.filter((node) => {
    const nodeName = node.metadata?.name ?? "";
    return nodeReadiness(nodeName, node).ok && (!isLocal || withPods.includes(nodeName));
  });
  return best.length > 0 ? best : open;
}

export function servingNodes({ endpoints }: EndpointSlice): readonly string[] {
  const names = (endpoints ?? []).flatMap(({ nodeName, conditions }) =>
    conditions?.serving === false ? [] : (nodeName ?? []),
  );
  return [...new Set(names)].sort();
}

function nodeIps({ status }: Node, { spec }: Service): readonly string[] {
  return (status?.addresses ?? [])
    .filter(({ type }) => type === "InternalIP")
    .map(({ address }) => address)
    .filter((ip) => (spec?.ipFamilies ?? ["IPv4"]).some((family) => family === `IPv${parseIp(ip)?.family}`))
    .filter((ip) => !spec?.loadBalancerIP || ip === spec.loadBalancerIP);
}
