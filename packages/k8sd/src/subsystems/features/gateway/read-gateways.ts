import { isKind } from "@k8sd/lib/app-error.ts";
import type { IGateway } from "@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1/Gateway";
import type { IGatewayClass } from "@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1/GatewayClass";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import { nodes, type Observed, type Resource, services } from "../../../core/kube/resources.ts";
import type { Watch } from "../../../core/operations/on-objects.ts";
import { watch } from "../common/feature.ts";
import { keyOf, type Lister, listAll } from "../common/list-all.ts";
import { readAddressSource } from "../service-addresses/address-source.ts";
import { hasNodeAddresses } from "../service-addresses/plan-addresses.ts";
import { loadBalancers, portsOf, reportOf, reservedFor } from "../service-addresses/ports.ts";
import { pingPort } from "../traefik/args.ts";
import { controllers, gatewayClass, isOfOtherTraefik, trafficService } from "../traefik/names.ts";

export type Gateway = Observed<IGateway>;
export type GatewayClass = Observed<IGatewayClass>;

export const gatewayApi = "gateway.networking.k8s.io/v1";
export const gatewayClasses: Resource<GatewayClass> = resourceOf({ apiVersion: gatewayApi, kind: "GatewayClass" });
const gatewayType: Resource<Gateway> = resourceOf({ apiVersion: gatewayApi, kind: "Gateway" });

export const gatewayWatches: readonly Watch[] = [
  watch({ resource: gatewayClasses, relevant: ({ spec, status }) => [spec, status] }),
  watch({ resource: gatewayType, relevant: ({ spec, status }) => [spec, status?.conditions, status?.listeners] }),
];

export interface Gateways {
  /** The served classes that exist, and their Gateways. */
  readonly classes: readonly GatewayClass[];
  readonly gateways: readonly Gateway[];
  readonly allGatewayClasses: boolean;
  /** Of listeners, besides 80 and 443. */
  readonly askedPorts: readonly number[];
  /** Those of them that are open. */
  readonly gatewayPorts: readonly number[];
  /** Says why others stay closed. The rest waits for the nodes' check. */
  readonly closedPorts: ReadonlyMap<number, string>;
  readonly hasTcpRoutes: boolean;
}

/**
 * Bootstrap enables gateway. Without a Gateway, Traefik would give every node access to all Secrets, and take ports or an address, for
 * nothing.
 */
export function needsTraefik({ ingress }: ResolvedClusterConfig, gateways: readonly Gateway[]): boolean {
  return ingress.enabled || gateways.length > 0;
}

export async function readGateways(
  config: ResolvedClusterConfig,
  kube: Lister,
  signal: AbortSignal,
): Promise<Gateways> {
  const { enabled, "all-listeners": allListeners } = config.gateway;
  const all = enabled ? await listAll(gatewayClasses, kube, signal) : [];
  const allGatewayClasses = allListeners && !all.some(isOfOtherTraefik);
  const classes = all.filter(({ metadata, spec }) =>
    allGatewayClasses ? spec?.controllerName === controllers.gateway : metadata?.name === gatewayClass,
  );
  const names = [gatewayClass, ...classes.map(({ metadata }) => metadata?.name)];
  const gateways = (enabled ? await listAll(gatewayType, kube, signal) : []).filter(({ spec }) =>
    names.includes(spec?.gatewayClassName),
  );
  const listeners = gateways.flatMap(({ spec }) => spec?.listeners ?? []).filter(({ protocol }) => protocol !== "UDP");
  const asked = [...new Set(listeners.map(({ port }) => port))].filter((port) => port !== 80 && port !== 443);
  const decide = asked.length === 0 ? () => true : await readPortRules(config, kube, signal);
  const decisions = asked.sort((a, b) => a - b).map((port) => [port, decide(port)] as const);
  const hasTcp = allListeners && listeners.some(({ protocol }) => protocol === "TCP");
  return {
    classes,
    gateways,
    allGatewayClasses,
    askedPorts: allListeners ? asked : [],
    gatewayPorts: decisions.flatMap(([port, decision]) => (decision === true ? port : [])),
    closedPorts: new Map(decisions.flatMap(([port, why]) => (typeof why === "string" ? [[port, why] as const] : []))),
    hasTcpRoutes: hasTcp && (await servesTcpRoutes(kube, signal)),
  };
}

/**
 * All listeners share one Service with the ingress. It would lose the nodes' addresses for one port that it cannot have.
 * @returns a function that says whether a port is open yet, or why it never will be
 */
async function readPortRules(
  config: ResolvedClusterConfig,
  kube: Lister,
  signal: AbortSignal,
): Promise<(port: number) => boolean | string> {
  if (!config.gateway["all-listeners"])
    return () => "only the ports 80 and 443 are open. Run 'k8s set gateway.all-listeners=true'";
  const isOnNodes = (await readAddressSource(config, kube, signal)) === "nodes";
  const machines = isOnNodes ? await listAll(nodes, kube, signal, { onlyMetadata: true }) : [];
  const others = (isOnNodes ? await listAll(services, kube, signal, loadBalancers) : []).filter(
    (service) => hasNodeAddresses(service) && keyOf(service) !== keyOf({ metadata: trafficService }),
  );
  return (number) => {
    const port = `${number}/TCP`;
    const purpose = number === pingPort ? "Traefik's probes" : isOnNodes ? reservedFor(port, config) : undefined;
    if (purpose !== undefined) return `it is reserved for ${purpose}. Choose another port`;
    const holder = others.find((service) => portsOf(service).includes(port));
    if (holder !== undefined) return `the Service ${keyOf(holder)} has it. Choose another port`;
    const node = machines.find((each) => reportOf(each).used.includes(port));
    if (node !== undefined)
      return `a program or Pod on ${node.metadata?.name} uses it. Stop that, or choose another port`;
    return !isOnNodes || machines.some((each) => reportOf(each).free.includes(port));
  };
}

/** Traefik reads TCPRoutes in this version only, and would wait for it without end. CRDs of other tools may lack it. */
async function servesTcpRoutes(kube: Lister, signal: AbortSignal): Promise<boolean> {
  const resource = resourceOf({ apiVersion: "gateway.networking.k8s.io/v1alpha2", kind: "TCPRoute" });
  try {
    await kube.list(resource, { signal, onlyMetadata: true });
    return true;
  } catch (error) {
    if (isKind(error, "not-found")) return false;
    throw error;
  }
}
