import type { NeededPort } from "@k8sd/api-types";
import { splitHostPort } from "@k8sd/lib/address.ts";
import type { Role } from "../components/component.ts";
import { defaultPorts } from "../config/defaults.ts";
import type { ClusterConfig } from "../config/types.ts";
import { probePort } from "../host/probe-port.ts";
import { hostsOf, type Reachable } from "../ledger/member-addresses.ts";
import { meshPort } from "./mesh-members.ts";

export interface PortTarget extends Reachable {
  readonly name: string;
  readonly role: Role;
  readonly k8sdAddress: string;
}

export interface ClusterPorts {
  readonly config: Pick<ClusterConfig, "apiserver" | "datastore">;
  readonly kubernetes: boolean;
}

export const programs = {
  api: "k8sd",
  mesh: "k8sd, membership",
  apiServer: "kube-apiserver",
  kubelet: "kubelet",
  etcd: "etcd",
} as const;

/** The TCP ports on which one node connects to another. docs/network.md has the same table. */
export function neededPorts(from: Role, to: PortTarget, { config, kubernetes }: ClusterPorts): readonly NeededPort[] {
  const isControlPlane = to.role === "control-plane";
  const asks = from === "control-plane";
  const {
    type,
    "etcd-port": etcd = defaultPorts.etcd,
    "etcd-peer-port": peer = defaultPorts.etcdPeer,
  } = config.datastore;
  const { port: apiServer = defaultPorts.apiserver } = config.apiserver;
  // With SQLite too, because the second control plane moves the cluster to etcd.
  const hasEtcd = asks && isControlPlane && type !== "external";
  const ports: readonly (readonly [wanted: boolean, port: number, program: string])[] = [
    [isControlPlane, splitHostPort(to.k8sdAddress)?.port ?? 0, programs.api],
    [true, meshPort(to.k8sdAddress), programs.mesh],
    [isControlPlane && kubernetes, apiServer, programs.apiServer],
    [asks && kubernetes, defaultPorts.kubelet, programs.kubelet],
    [hasEtcd, etcd, programs.etcd],
    [hasEtcd, peer, programs.etcd],
  ];
  const [address = "", ...fallbacks] = hostsOf(to);
  // Control planes call each other, and every kubelet, only at the node's own address.
  const fallsBack = (program: string) =>
    fallbacks.length > 0 && !(asks && isControlPlane) && program !== programs.kubelet;
  return ports.flatMap(([wanted, port, program]) =>
    wanted ? [{ node: to.name, address, ...(fallsBack(program) && { fallbacks }), port, program }] : [],
  );
}

/** Tries all ports at once. @returns those that a firewall closes */
export async function findClosedPorts(
  ports: readonly NeededPort[],
  signal: AbortSignal,
): Promise<readonly NeededPort[]> {
  const closed = await Promise.all(ports.map((port) => isClosed(port, signal)));
  return ports.filter((_port, index) => closed[index]);
}

async function isClosed({ address, fallbacks = [], port, open }: NeededPort, signal: AbortSignal): Promise<boolean> {
  const found = new AbortController();
  const both = AbortSignal.any([signal, found.signal]);
  await Promise.allSettled(
    [address, ...fallbacks].map(async (host) => {
      const answer = await probePort({ host, port }, both);
      if (answer === "open" || (answer === "refused" && !open)) found.abort();
    }),
  );
  signal.throwIfAborted();
  return !found.signal.aborted;
}

/** Notes which ports are open for this node. */
export async function withOpenPorts(ports: readonly NeededPort[], signal: AbortSignal): Promise<readonly NeededPort[]> {
  const answers = await Promise.all(ports.map(({ address, port }) => probePort({ host: address, port }, signal)));
  return ports.map((port, index) => (answers[index] === "open" ? { ...port, open: true } : port));
}

/** "10.0.0.1 or 203.0.113.7" */
export const listHosts = ({ address, fallbacks = [] }: NeededPort): string => [address, ...fallbacks].join(" or ");

/** "6443 (kube-apiserver), 2379 and 2380 (etcd)" */
export function listPorts(ports: readonly Pick<NeededPort, "port" | "program">[]): string {
  return [...Map.groupBy(ports, ({ program }) => program)]
    .map(([program, group]) => `${[...new Set(group.map(({ port }) => port))].join(" and ")} (${program})`)
    .join(", ");
}
