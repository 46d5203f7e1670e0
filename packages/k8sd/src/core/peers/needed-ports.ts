import type { NeededPort } from "@k8sd/api-types";
import { splitHostPort } from "@k8sd/lib/address.ts";
import type { Role } from "../components/component.ts";
import { defaultPorts } from "../config/defaults.ts";
import type { ClusterConfig } from "../config/types.ts";
import { probePort } from "../host/probe-port.ts";
import { meshPort } from "./mesh-members.ts";

export interface PortTarget {
  readonly name: string;
  readonly role: Role;
  readonly addresses: readonly string[];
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
  const [address = ""] = to.addresses;
  return ports.flatMap(([wanted, port, program]) => (wanted ? [{ node: to.name, address, port, program }] : []));
}

/** Tries all ports at once. @returns those that a firewall closes */
export async function findClosedPorts(
  ports: readonly NeededPort[],
  signal: AbortSignal,
): Promise<readonly NeededPort[]> {
  const answers = await probeAll(ports, signal);
  return ports.filter(
    ({ open = false }, index) => answers[index] === "blocked" || (answers[index] === "refused" && open),
  );
}

/** Notes which ports are open for this node. */
export async function withOpenPorts(ports: readonly NeededPort[], signal: AbortSignal): Promise<readonly NeededPort[]> {
  const answers = await probeAll(ports, signal);
  return ports.map((port, index) => (answers[index] === "open" ? { ...port, open: true } : port));
}

const probeAll = (ports: readonly NeededPort[], signal: AbortSignal) =>
  Promise.all(ports.map(({ address, port }) => probePort({ host: address, port }, signal)));

/** "6443 (kube-apiserver), 2379 and 2380 (etcd)" */
export function listPorts(ports: readonly Pick<NeededPort, "port" | "program">[]): string {
  return [...Map.groupBy(ports, ({ program }) => program)]
    .map(([program, group]) => `${[...new Set(group.map(({ port }) => port))].join(" and ")} (${program})`)
    .join(", ");
}
