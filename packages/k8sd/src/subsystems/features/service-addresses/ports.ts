import { defaultPort } from "../../../core/config/choose-node-address.ts";
import { defaultPorts } from "../../../core/config/defaults.ts";
import { tunnelPort } from "../../../core/config/tunnel-port.ts";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { type Node, nodes, type Service } from "../../../core/kube/resources.ts";
import type { Watch } from "../../../core/operations/on-objects.ts";
import { watch } from "../common/feature.ts";

/** Each node writes its `PortReport` there. */
export const reportAnnotation = "k8sd.io/service-ports";

/** Ports are written as `80/TCP`. */
export interface PortReport {
  /** Ports that Services ask for, and that nothing else on the node used when they first did. */
  readonly free: readonly string[];
  /** Those that a program or a Pod of the node uses. */
  readonly used: readonly string[];
}

export const loadBalancers = { fieldSelector: "spec.type=LoadBalancer" } as const;

export function portsOf({ spec }: Service): readonly string[] {
  return (spec?.ports ?? []).map(({ port, protocol = "TCP" }) => `${port}/${protocol}`);
}

/** Has the nodes check TCP ports before a Service gets them. */
const askAnnotation = "k8sd.io/check-ports";

export function askForPorts(ports: readonly number[]): Readonly<Record<string, string>> {
  return ports.length === 0 ? {} : { [askAnnotation]: ports.join() };
}

export function portsToCheck(service: Service): readonly string[] {
  const asked = service.metadata?.annotations?.[askAnnotation]?.match(/\d{1,5}/g) ?? [];
  return [...portsOf(service), ...asked.map((port) => `${port}/TCP`)];
}

export const reportWatch: Watch = watch({ resource: nodes, relevant: reportOf });

export function reportOf({ metadata }: Node): PortReport {
  const text = metadata?.annotations?.[reportAnnotation] ?? "";
  const list = (name: keyof PortReport): string[] => new RegExp(`${name}=(\\S+)`).exec(text)?.[1]?.split(",") ?? [];
  return { free: list("free"), used: list("used") };
}

export function formatReport({ free, used }: PortReport): string {
  return `free=${free.join()} used=${used.join()}`;
}

/**
 * A Service keeps its port when a program starts to listen there later, so that no local user can take over a website.
 * @param held the ports of Services that have the nodes' addresses
 */
export function nextReport(
  before: PortReport,
  { asked, held }: { readonly asked: readonly string[]; readonly held: readonly string[] },
  listening: readonly string[],
): PortReport {
  const isFree = (port: string): boolean =>
    !listening.includes(port) || (before.free.includes(port) && held.includes(port));
  const ports = [...new Set(asked)].sort();
  return { free: ports.filter(isFree), used: ports.filter((port) => !isFree(port)) };
}

/** With IPVS, kube-proxy gives each node the addresses of all Services, which would cut it off from the other nodes. */
export const ipvsReport = "ipvs";

export const usesIpvs = ({ metadata }: Node): boolean => metadata?.annotations?.[reportAnnotation] === ipvsReport;

/** Names what a port is reserved for on all nodes, also while that is not running. */
export function reservedFor(port: string, config: ResolvedClusterConfig): string | undefined {
  const number = Number.parseInt(port, 10);
  if (number >= 30_000 && number <= 32_767) return "node ports";
  const owners: Readonly<Record<string, string>> = {
    "22/TCP": "SSH",
    [`${defaultPort}/TCP`]: "k8sd",
    [`${defaultPort + 1}/TCP`]: "k8sd",
    [`${config.apiserver.port}/TCP`]: "the Kubernetes API",
    [`${config.datastore["etcd-port"]}/TCP`]: "the datastore",
    [`${config.datastore["etcd-peer-port"]}/TCP`]: "the datastore",
    [`${defaultPorts.kubelet}/TCP`]: "kubelet",
    [`${tunnelPort(config)}/UDP`]: "the Pod network",
  };
  return owners[port];
}
