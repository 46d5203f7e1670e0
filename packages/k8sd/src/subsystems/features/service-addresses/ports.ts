import { defaultPort } from "../../../core/config/choose-node-address.ts";
import { defaultPorts } from "../../../core/config/defaults.ts";
import { tunnelPort } from "../../../core/config/tunnel-port.ts";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { Node, Service } from "../../../core/kube/resources.ts";

/** Each node writes its `PortReport` there. */
export const reportAnnotation = "k8sd.io/service-ports";

/** Ports are written as `80/TCP`. */
export interface PortReport {
  /** Ports that Services ask for, and that nothing else on the node used when they first did. */
  readonly free: readonly string[];
  /** The other ports of the node's programs and Pods. */
  readonly used: readonly string[];
}

export const loadBalancers = { fieldSelector: "spec.type=LoadBalancer" } as const;

export function portsOf({ spec }: Service): readonly string[] {
  return (spec?.ports ?? []).map(({ port, protocol = "TCP" }) => `${port}/${protocol}`);
}

export function reportOf({ metadata }: Node): PortReport {
  const text = metadata?.annotations?.[reportAnnotation] ?? "";
  const list = (name: keyof PortReport): string[] => new RegExp(`${name}=(\\S+)`).exec(text)?.[1]?.split(",") ?? [];
  return { free: list("free"), used: list("used") };
}

export function formatReport({ free, used }: PortReport): string {
  return `free=${free.join()} used=${used.join()}`;
}

/** Clients get their ports from here upwards, so these would change the report all the time. */
const firstEphemeral = 32_768;

/** A Service keeps its port when a program starts to listen there later, so that no local user can take over a website. */
export function nextReport(before: PortReport, asked: readonly string[], listening: readonly string[]): PortReport {
  const free = asked.filter((port) => before.free.includes(port) || !listening.includes(port));
  const matters = (port: string): boolean => asked.includes(port) || Number.parseInt(port, 10) < firstEphemeral;
  const used = listening.filter((port) => !free.includes(port) && matters(port));
  return { free: [...new Set(free)].sort(), used: [...new Set(used)].sort() };
}

/** Names what a port is reserved for on all nodes, also while that is not running. */
export function reservedFor(port: string, config: ResolvedClusterConfig): string | undefined {
  const number = Number.parseInt(port, 10);
  if (number >= 30_000 && number < firstEphemeral) return "node ports";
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
