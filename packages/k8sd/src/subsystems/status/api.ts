import type {
  ClusterStatus,
  LocalNodeStatus,
  MeshLinks,
  MeshStatus,
  NodeHistory,
  NodeStatus,
  NodeVersions,
} from "@k8sd/api-types";
import { createShared } from "@k8sd/lib/shared.ts";
import type { DatastoreSpec } from "../../core/components/component.ts";
import { effectiveConfig } from "../../core/config/user-facing.ts";
import type { Host } from "../../core/host/host.ts";
import { readBootId } from "../../core/host/processes.ts";
import type { ServiceManager, ServiceStatus } from "../../core/host/services/service-manager.ts";
import type { ContactOf } from "../../core/mesh/contact.ts";
import type { Liveness } from "../../core/mesh/member-table.ts";
import type { Connections } from "../../core/node/connections.ts";
import type { NodeContext, Original } from "../../core/node/context.ts";
import { engineName } from "../../core/node/datastore-spec.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { NodeIdentity } from "../../core/node-db/identity.ts";
import { meshLinks, meshStatus } from "../../core/peers/mesh-status.ts";
import { quorumAdvice } from "../../core/peers/quorum-advice.ts";
import type { Roster } from "../../core/peers/roster.ts";
import type { MemberMesh } from "../../core/peers/run-mesh.ts";
import { createFeatureStates, type FeatureStatesDeps, featureStatuses } from "../features/status.ts";
import { observeConditions } from "./conditions.ts";
import { nodeHistory } from "./history.ts";
import { ownTaints } from "./own-taints.ts";
import { rootCausesFirst } from "./root-causes.ts";
import type { Samples } from "./samples.ts";
import { nodeVersions } from "./versions.ts";
import { findWithoutVote, withoutVoteNotice } from "./without-vote.ts";

const servicesMs = 15_000;

type Member = NodeIdentity<LocalNode>;
type NodeOfCluster = NonNullable<ClusterStatus["nodes"]>[number];

export interface StatusDeps extends Pick<FeatureStatesDeps, "nodeKey" | "members">, Pick<NodeContext, "versions"> {
  readonly mesh: Pick<MemberMesh, "state" | "links">;
  readonly host: Pick<Host, "paths"> & { readonly services: Pick<ServiceManager, "statuses"> };
  /** This node's own record; throws before it is a member. */
  readonly member: () => Member;
  readonly connections: () => Connections;
  readonly roster: Pick<Roster, "members" | "heardAt">;
  readonly liveness: () => ReadonlyMap<string, Liveness> | undefined;
  readonly notices: Pick<Notices, "all">;
  readonly contact: ContactOf;
  readonly original: () => Original | undefined;
  readonly now: () => number;
}

export interface StatusSources {
  /** Set while the cluster's data is being migrated. */
  readonly moving: () => Notice | undefined;
  readonly samples: Samples;
}

export type StatusApi = ReturnType<typeof createStatusApi>;

/** The status of this node and its cluster. */
export function createStatusApi(deps: StatusDeps, { moving, samples }: StatusSources) {
  const { host, member, connections, roster, liveness, notices, now } = deps;
  const features = createFeatureStates(deps);
  /** Each look at the services starts a process, so that requests at the same time share one. */
  const shared = createShared<readonly ServiceStatus[]>(servicesMs);
  const services: Pick<ServiceManager, "statuses"> = {
    statuses: (names, signal) => shared(names.join(), signal, (abort) => host.services.statuses(names, abort)),
  };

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
    const known = roster.members().flatMap(({ id, name, role, state, k8sdAddress, addresses: [address = ""] }) => {
      if (state === "removed") return [];
      return [{ name, role, state, address: role === "worker" ? address : k8sdAddress, ...lifeOf(seen?.get(id)) }];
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
      // Nothing runs on a copy, and its notice says why.
      const observed =
        deps.original() !== undefined
          ? []
          : await observeConditions(
              input,
              {
                services,
                datastore: isWorker ? undefined : async () => connections().datastore(),
                kube: input.kubernetes && !isWorker ? async () => connections().kube() : undefined,
                moving,
                quorumRemedy: () => quorumAdvice(input.spec, { members: roster.members, contact: deps.contact }),
                heardAt: roster.heardAt,
                bootId: readBootId,
                now,
              },
              signal,
            );
      const at = new Date(now()).toISOString();
      const withoutVote = await votes;
      const away = withoutVoteNotice(withoutVote, deps.contact);
      const noted = [...notices.all(), ...(away === undefined ? [] : [{ name: "ControlPlanesVote", ...away }])];
      const conditions = rootCausesFirst([
        ...observed,
        ...noted.map((notice) => ({ ...notice, ok: false, "observed-at": at })),
      ]);
      const ready = observed.every(({ ok }) => ok) && noted.every(({ harmless }) => harmless);
      const { datastore } = input.spec;
      const heardAt = isWorker ? roster.heardAt() : undefined;
      return {
        ...(ready ? { ready: true as const } : {}),
        members: memberStatuses(self, withoutVote),
        config: effectiveConfig(input.config),
        datastore: {
          type: engineName(self.node),
          ...(isWorker ? {} : externalServers(datastore)),
        },
        ...featureStatuses(input.config, await known, now()),
        nodes: nodeStatuses(),
        ...(heardAt === undefined ? {} : { "heard-at": new Date(heardAt).toISOString() }),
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
