import type {
  ClusterStatus,
  LocalNodeStatus,
  MeshLinks,
  MeshStatus,
  NodeHistory,
  NodeStatus,
  NodeVersions,
} from "@k8sd/api-types";
import type { DatastoreSpec } from "../../core/components/component.ts";
import { effectiveConfig } from "../../core/config/user-facing.ts";
import type { Liveness } from "../../core/mesh/member-table.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import type { NodeContext, Original } from "../../core/node/context.ts";
import { engineName } from "../../core/node/datastore-spec.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { NodeIdentity } from "../../core/node-db/identity.ts";
import { meshLinks, meshStatus } from "../../core/peers/mesh-status.ts";
import type { MemberMesh } from "../../core/peers/run-mesh.ts";
import { createFeatureStates, featureNotes, featureStatuses } from "../features/status.ts";
import { nodeHistory } from "./history.ts";
import { createNodeObserver, type ObserverDeps, type ObserverSources } from "./observe-node.ts";
import { ownTaints } from "./own-taints.ts";
import { rootCausesFirst } from "./root-causes.ts";
import type { Samples } from "./samples.ts";
import { nodeVersions } from "./versions.ts";
import { findWithoutVote, withoutVoteNotice } from "./without-vote.ts";

type Member = NodeIdentity<LocalNode>;
type NodeOfCluster = NonNullable<ClusterStatus["nodes"]>[number];

export interface StatusDeps extends ObserverDeps, Pick<NodeContext, "nodeKey" | "versions"> {
  readonly mesh: Pick<MemberMesh, "state" | "links">;
  readonly config: Pick<KnownConfig, "current">;
  /** This node's own record; throws before it is a member. */
  readonly member: () => Member;
  readonly liveness: () => ReadonlyMap<string, Liveness> | undefined;
  readonly notices: Pick<Notices, "all">;
  readonly original: () => Original | undefined;
}

export interface StatusSources extends ObserverSources {
  readonly samples: Samples;
}

export type StatusApi = ReturnType<typeof createStatusApi>;

/** The status of this node and its cluster. */
export function createStatusApi(deps: StatusDeps, { samples, ...sources }: StatusSources) {
  const { member, connections, roster, liveness, notices, now } = deps;
  const features = createFeatureStates(deps);
  const observe = createNodeObserver(deps, sources);

  const otherControlPlanes = (self: Member) =>
    roster.members().filter(({ id, role, state }) => id !== self.id && role === "control-plane" && state === "active");

  /** The known control planes. */
  function memberStatuses(self: Member, withoutVote: readonly { readonly id: string }[]): NodeStatus[] {
    const own = memberStatus(self);
    const others = otherControlPlanes(self).map(
      ({ id, name, k8sdAddress }): NodeStatus => ({
        name,
        address: k8sdAddress,
        "cluster-role": "control-plane",
        ...(withoutVote.some((each) => each.id === id) ? { "datastore-role": "spare" } : voter(engineName(self.node))),
      }),
    );
    const all = own["cluster-role"] === "worker" ? others : [own, ...others];
    return all.sort((a, b) => ((a.name ?? "") < (b.name ?? "") ? -1 : 1));
  }

  function nodeStatuses(): NodeOfCluster[] {
    const seen = liveness();
    const known = roster
      .members()
      .flatMap(({ id, name, role, state, k8sdAddress, publicAddress, addresses: [address = ""] }) => {
        if (state === "removed") return [];
        const at = {
          address: role === "worker" ? address : k8sdAddress,
          ...(publicAddress && { "public-address": publicAddress }),
        };
        return [{ name, role, state, ...at, ...lifeOf(seen?.get(id)) }];
      });
    return known.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  return {
    async clusterStatus(signal: AbortSignal): Promise<ClusterStatus> {
      const self = member();
      const input = self.node;
      const isWorker = input.spec.role === "worker";
      const known = features.read(input, signal);
      const hasEtcd = !isWorker && input.spec.datastore.engine === "etcd" && deps.original() === undefined;
      const votes = findWithoutVote(
        hasEtcd ? otherControlPlanes(self) : [],
        async () => connections().datastore(),
        signal,
      );
      // Features follow the cluster's configuration, which this node may not have applied yet.
      const config = deps.config.current()?.config ?? input.config;
      const [{ findings, isHighlyAvailable }, withoutVote] = await Promise.all([
        // Nothing runs on a copy, and its notice says why.
        deps.original() === undefined ? observe(self, signal) : { findings: [], isHighlyAvailable: false },
        votes,
      ]);
      const at = new Date(now()).toISOString();
      const away = withoutVoteNotice(withoutVote, deps.contact);
      const noted = [
        ...notices.all(),
        ...(away === undefined ? [] : [{ name: "ControlPlanesVote", ...away }]),
        ...featureNotes(await known),
      ];
      const conditions = rootCausesFirst([
        ...findings,
        ...noted.map((notice) => ({ ...notice, ok: false, "observed-at": at })),
      ]);
      const ready = conditions.every(({ ok, harmless }) => ok || harmless);
      const { datastore } = input.spec;
      const heardAt = isWorker ? roster.heardAt() : undefined;
      return {
        ...(ready ? { ready: true as const } : {}),
        members: memberStatuses(self, withoutVote),
        config: effectiveConfig(config),
        datastore: {
          type: engineName(self.node),
          ...(isWorker ? {} : externalServers(datastore)),
        },
        ...featureStatuses(config, await known, now()),
        nodes: nodeStatuses(),
        ...(heardAt === undefined ? {} : { "heard-at": new Date(heardAt).toISOString() }),
        "high-availability": isHighlyAvailable,
        conditions,
      };
    },

    featureStates: (signal: AbortSignal) => features.recorded(signal),

    /** The samples of the last day. */
    nodeHistory: (): NodeHistory => nodeHistory(samples),
    nodeVersions: (signal: AbortSignal): Promise<NodeVersions> => nodeVersions(deps, signal),
    /** Connects to unreachable peers once more to report the reason. */
    mesh: async (signal: AbortSignal): Promise<MeshStatus> =>
      meshStatus(await deps.mesh.state(signal), roster.members()),
    /** Also asks the connected nodes. */
    meshLinks: async (signal: AbortSignal): Promise<MeshLinks> =>
      meshLinks(await deps.mesh.links(signal), roster.members()),

    async localNode(): Promise<LocalNodeStatus> {
      const self = member();
      const taints = await ownTaints(self.node.spec);
      // The contract represents "no taints" as one empty string.
      return { status: memberStatus(self), taints: taints.length === 0 ? [""] : [...taints] };
    },
  };
}

function memberStatus(self: Member): NodeStatus {
  const { spec } = self.node;
  return {
    name: spec.name,
    address: spec.role === "worker" ? (spec.addresses[0] ?? "") : spec.k8sdAddress,
    "cluster-role": spec.role,
    ...(spec.role === "worker" ? {} : voter(engineName(self.node))),
  };
}

function lifeOf(seen: Liveness | undefined): Pick<NodeOfCluster, "liveness" | "last-contact"> {
  if (seen === undefined) return {};
  const { state, lastContact } = seen;
  const at = lastContact === undefined ? {} : { "last-contact": new Date(lastContact).toISOString() };
  return { liveness: state, ...at };
}

function externalServers(datastore: DatastoreSpec): { readonly servers?: string[] } {
  if (datastore.engine === "postgres") return { servers: [datastore.server] };
  return datastore.engine === "external" ? { servers: [...datastore.endpoints] } : {};
}

/** Nodes are not members of an external datastore. */
function voter(engine: string): Pick<NodeStatus, "datastore-role"> {
  return engine === "external" ? {} : { "datastore-role": "voter" };
}
