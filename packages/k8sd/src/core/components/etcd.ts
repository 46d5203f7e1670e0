import { join } from "node:path";
import { hostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import type { Paths } from "../host/paths.ts";
import type { Arguments, ExtraArguments } from "./arguments.ts";
import { pkiFiles, replacementMarks } from "./certificates.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { datastoreReady } from "./k8s-datastore.ts";
import { componentService } from "./service.ts";

/** Allows a large member on a slow disk to stop cleanly. */
const stopSeconds = 60;

export const etcdData = (paths: Pick<Paths, "etcd">): string => join(paths.etcd, "data");

/** An only member does not need to wait for others before an election. */
const fastElection: Arguments = { "--election-timeout": "100", "--heartbeat-interval": "10" };

/** A user's own timing replaces both values, because they depend on each other. */
export const fastElectionArgs = (args: ExtraArguments): Arguments =>
  Object.keys(fastElection).some((name) => name in args) ? {} : fastElection;

/** A member that listens only on loopback. */
interface LoopbackOnly {
  readonly dataDir: string;
  /** Starts a new single-member cluster from existing data. */
  readonly forced: boolean;
}

function render(node: NodeSpec, alone?: LoopbackOnly) {
  const { paths, datastore } = node;
  const address = node.addresses[0];
  if (datastore.engine !== "etcd" || address === undefined) {
    throw new AppError("internal", "cannot render etcd: the node does not run it or has no address");
  }
  const pki = pkiFiles(paths);
  const client = `https://${hostPort(address, datastore.clientPort)}`;
  const local = `https://${hostPort(node.loopback, datastore.clientPort)}`;
  const peer = `https://${hostPort(address, datastore.peerPort)}`;
  const localPeer = `https://${hostPort(node.loopback, datastore.peerPort)}`;
  const peers = Object.entries(datastore.initialCluster.peers).sort(([a], [b]) => (a < b ? -1 : 1));
  /** etcd 3.5 and 3.6 both accept this name of the flag, unless a user sets it by its new name. */
  const experimental = (name: string, value: string) => ({
    [`--experimental-${name}`]: `--${name}` in (node.extraArgs.etcd ?? {}) ? undefined : value,
  });
  const service = componentService(node, {
    name: "etcd",
    description: "etcd, the datastore of the cluster",
    stopTimeoutSeconds: stopSeconds,
    first: true,
    mounts: [etcdData(paths)],
    restartMarks: [replacementMarks(paths).etcdCa],
    settledArgs: ["--initial-cluster", "--initial-cluster-state"],
    args: {
      "--advertise-client-urls": client,
      "--auto-tls": "false",
      "--cert-file": pki.etcdServer.crt,
      "--client-cert-auth": "true",
      // The JSON gateway calls etcd with this certificate. etcd's own default, the server certificate, may be for servers only.
      "--client-cert-file": pki.etcdPeer.crt,
      "--client-key-file": pki.etcdPeer.key,
      "--data-dir": alone?.dataDir ?? etcdData(paths),
      "--enable-grpc-gateway": "true",
      // A machine can call others from another address than its own, for example a virtual one.
      ...experimental("peer-skip-client-san-verification", "true"),
      // With etcd's default of 10 minutes, clients of rarely changed resources have to list them again after a restart of
      // kube-apiserver.
      ...experimental("watch-progress-notify-interval", "5s"),
      "--force-new-cluster": alone?.forced ? "true" : undefined,
      "--initial-advertise-peer-urls": peer,
      "--initial-cluster": peers.map(([name, url]) => `${name}=${url}`).join(","),
      "--initial-cluster-state": datastore.initialCluster.state,
      "--key-file": pki.etcdServer.key,
      "--listen-client-urls": alone !== undefined || isLoopback(address) ? local : `${client},${local}`,
      "--listen-peer-urls": alone === undefined ? peer : localPeer,
      "--name": node.name,
      "--peer-auto-tls": "false",
      "--peer-cert-file": pki.etcdPeer.crt,
      "--peer-client-cert-auth": "true",
      "--peer-key-file": pki.etcdPeer.key,
      "--peer-trusted-ca-file": pki.etcdCa.crt,
      // etcd's own check refuses new members while one is down. Here members join as learners, and removals are checked
      // against the quorum before (datastore/etcd/members.ts).
      "--strict-reconfig-check": "false",
      "--trusted-ca-file": pki.etcdCa.crt,
      ...(alone === undefined || alone.forced ? {} : fastElectionArgs(node.extraArgs.etcd ?? {})),
    },
  });
  return { service, directories: [{ path: paths.etcd, mode: 0o700, own: true }] };
}

export const etcd: ComponentSpec = {
  name: "etcd",
  wanted: (node) => node.role === "control-plane" && node.datastore.engine === "etcd",
  render: (node) => render(node),
  ready: (node, signal) => datastoreReady("etcd", node, signal),
};

/** The etcd of a recovery: starts a new cluster from a copy of the data. */
export function recoveringEtcd(dataDir: string): ComponentSpec {
  return { ...etcd, render: (node) => render(node, { dataDir, forced: true }) };
}

/** A single-member etcd on loopback. With a port of its own it can run beside another datastore. */
export function loopbackOnlyEtcd(dataDir: string): ComponentSpec {
  return { ...etcd, render: (node) => render(node, { dataDir, forced: false }) };
}
