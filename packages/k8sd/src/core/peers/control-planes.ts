import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterEpoch, DatastoreCopy, EndpointName, ResponseOf } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { hostPort, splitHostPort, urlHost } from "@k8sd/lib/address.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import { isIp } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../components/component.ts";
import { datastoreKind } from "../components/datastore-kind.ts";
import { readWalPosition } from "../datastore/etcd/wal.ts";
import type { Paths } from "../host/paths.ts";
import { clusterKey } from "../ledger/records.ts";
import type { NodeKey } from "../node/key.ts";
import type { LocalNode, Self } from "../node/record.ts";
import type { IdentityStore } from "../node-db/identity.ts";
import { fingerprint } from "../pki/fingerprint.ts";
import { askEach } from "./ask-each.ts";
import { createPeerClient, type PeerClient } from "./client.ts";
import type { Roster } from "./roster.ts";

export interface ControlPlanePeersDeps {
  readonly paths: Paths;
  readonly identity: Pick<IdentityStore<LocalNode>, "read">;
  readonly nodeKey: NodeKey;
  readonly roster: Pick<Roster, "members">;
  /** Connects to this node's own datastore; the caller closes the connection. */
  readonly connect: (spec: NodeSpec) => Promise<Datastore>;
  /** True while this node rejoins a recovered cluster. */
  readonly rejoining: () => boolean;
  readonly now: () => number;
}

/** A quorum answers within milliseconds; an election takes up to two seconds. */
const quorumMs = 2_500;

/** The state of the cluster's data on this node and on the other control planes. */
export interface ControlPlanePeers {
  epoch(self: Self): ClusterEpoch;
  /** Epochs of the other control planes that answer. */
  epochs(self: Self, signal: AbortSignal): Promise<readonly ClusterEpoch[]>;
  /** A client for the control plane at this address. */
  clientFor(address: string, retryForMs?: number): Promise<PeerClient>;
  own(self: Self, signal: AbortSignal): Promise<DatastoreCopy>;
  others(self: Self, signal: AbortSignal): Promise<readonly Answer[]>;
  /**
   * Addresses of control planes whose etcd has the same data as this node's. After any recovery, including one that this node
   * declined, only those that reported the same epoch, because a returning control plane may still have outdated data.
   */
  peers(): readonly string[];
}

export function createControlPlanePeers(deps: ControlPlanePeersDeps): ControlPlanePeers {
  /** Whether a control plane was in the same epoch when it last answered, by node ID. */
  const same = new Map<string, boolean>();

  async function hasQuorum(spec: NodeSpec, signal: AbortSignal): Promise<boolean> {
    try {
      await using datastore = await deps.connect(spec);
      await datastore.range({ key: clusterKey }, { signal, timeoutMs: quorumMs });
      return true;
    } catch {
      signal.throwIfAborted();
      return false;
    }
  }

  /** Names and addresses of the other known control planes. The address stands for an unknown name. */
  function known(self: Self): readonly { readonly name: string; readonly address: string }[] {
    const members = deps.roster
      .members()
      .filter(({ id, role, state }) => id !== self.id && role === "control-plane" && state === "active");
    if (members.length > 0) return members.map(({ name, k8sdAddress }) => ({ name, address: k8sdAddress }));
    const { spec, via } = self.node;
    const addresses = new Map((via?.addresses ?? []).map((address) => [address, address]));
    for (const [name, address] of peersOf(spec)) addresses.set(address, name);
    addresses.delete(spec.k8sdAddress);
    return [...addresses].map(([address, name]) => ({ name, address }));
  }

  async function clientFor(address: string, retryForMs = 0): Promise<PeerClient> {
    const name = deps.identity.read()?.node.spec.name ?? "";
    const pinned = fingerprint(await readFile(deps.paths.clusterCert, "utf8"));
    const identity = deps.nodeKey.certificate(name);
    return createPeerClient({ addresses: [address], fingerprint: pinned, identity, retryForMs });
  }

  /** Asks all other control planes in parallel. */
  function askAll<N extends EndpointName>(self: Self, question: N, signal: AbortSignal) {
    const ask = async ({ address }: { readonly address: string }, until: AbortSignal): Promise<ResponseOf<N>> =>
      (await clientFor(address)).ask(question, undefined, until);
    return askEach(known(self), ask, signal);
  }

  function epoch({ id, clusterId, node: { spec, epoch: own = 1, recovery } }: Self): ClusterEpoch {
    return {
      id,
      name: spec.name,
      cluster: { id: clusterId, epoch: own, ...(recovery === undefined ? {} : { recovery }) },
      rejoining: deps.rejoining(),
    };
  }

  return {
    epoch,

    epochs: async (self, signal) => {
      const told = await askAll(self, "clusterEpoch", signal);
      const answers = told.flatMap(({ answer }) => (answer === undefined || answer.id === self.id ? [] : [answer]));
      for (const answer of answers) same.set(answer.id, isSame(answer, self) && !answer.rejoining);
      return answers;
    },

    clientFor,

    own: async (self, signal) => {
      const { spec } = self.node;
      const [log, quorum] = await Promise.all([
        spec.datastore.engine === "etcd" ? readWalPosition(join(deps.paths.etcd, "data")) : undefined,
        hasQuorum(spec, signal),
      ]);
      return {
        ...epoch(self),
        addresses: [...spec.addresses],
        engine: datastoreKind(spec.datastore),
        ...(log === undefined ? {} : { log: { term: log.term, index: log.index } }),
        quorum,
        now: deps.now(),
      };
    },

    others: async (self, signal) =>
      (await askAll(self, "datastoreCopy", signal)).flatMap(({ peer, answer, error }): Answer[] => {
        if (answer === undefined) return [{ ...peer, problem: errorText(error) }];
        return answer.id === self.id ? [] : [{ name: answer.name, address: peer.address, copy: answer }];
      }),

    peers: () => {
      const self = deps.identity.read();
      if (self === undefined) return [];
      // After a recovery, a known control plane may belong to the other side.
      const first = (self.node.epoch ?? 1) === 1 && (self.node.declined ?? []).length === 0;
      return deps.roster
        .members()
        .filter(({ id, role, state }) => id !== self.id && role === "control-plane" && state === "active")
        .flatMap(({ id, addresses: [address] }) => (address !== undefined && (same.get(id) ?? first) ? [address] : []));
    },
  };
}

function isSame({ cluster }: ClusterEpoch, { clusterId, node: { epoch = 1, recovery } }: Self): boolean {
  return cluster.id === clusterId && cluster.epoch === epoch && cluster.recovery?.id === recovery?.id;
}

/** k8sd addresses of the peers in etcd's initial cluster, assuming that all use this node's port. */
function peersOf(spec: NodeSpec): readonly (readonly [name: string, address: string])[] {
  if (spec.datastore.engine !== "etcd") return [];
  const port = splitHostPort(spec.k8sdAddress)?.port ?? 0;
  return Object.entries(spec.datastore.initialCluster.peers).flatMap(([name, url]) => {
    const host = urlHost(url);
    return name === spec.name || !isIp(host) ? [] : [[name, hostPort(host, port)] as const];
  });
}

/** Another control plane's state of the data, or the reason why it did not answer. */
export interface Answer {
  readonly name: string;
  readonly address: string;
  readonly copy?: DatastoreCopy;
  readonly problem?: string;
}
