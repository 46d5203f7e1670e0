import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { NodeSpec } from "./components/component.ts";
import type { RunningHost } from "./host/host.ts";
import type { Paths } from "./host/paths.ts";
import type { DatabaseStatus } from "./http/gatekeeper.ts";
import type { KubeClient } from "./kube/kube-client.ts";
import type { ContactOf } from "./mesh/contact.ts";
import type { KnownConfig } from "./node/cluster-config.ts";
import type { MemberRuntime, NodeContext } from "./node/context.ts";
import type { LocalNode, Self } from "./node/record.ts";
import type { NodeDb } from "./node-db/node-db.ts";
import type { StoredForm } from "./operations/plan.ts";
import type { PeerClient } from "./peers/client.ts";
import type { ControlPlanePeers } from "./peers/control-planes.ts";
import type { Roster } from "./peers/roster.ts";
import type { MemberMesh } from "./peers/run-mesh.ts";

/** Everything that subsystems are built from. Functions inside a subsystem declare only the fields that they use. */
export interface Core extends NodeContext {
  /** The version of k8sd. */
  readonly version: string;
  readonly host: RunningHost;
  readonly paths: Paths;
  readonly db: NodeDb;
  /** The form of a node in `node.db`, also in the input of operations. */
  readonly nodeForm: StoredForm<LocalNode>;
  /** This node; throws before a bootstrap or join. */
  readonly self: () => LocalNode;
  /** The membership that controllers maintain. Undefined before a bootstrap or join, on a cloned machine and on a stopped node. */
  readonly active: () => Self | undefined;
  readonly databaseStatus: () => DatabaseStatus;
  readonly runtime: MemberRuntime;
  /** The cluster's configuration as this node knows it. */
  readonly config: KnownConfig;
  readonly roster: Roster;
  readonly members: Roster["members"];
  readonly mesh: MemberMesh;
  readonly liveness: MemberMesh["liveness"];
  readonly isAlive: (id: string) => boolean;
  readonly contact: ContactOf;
  /** The other control planes and their copies of the datastore. */
  readonly copies: ControlPlanePeers;
  readonly peers: ControlPlanePeers["peers"];
  /** This control plane's client for Kubernetes; undefined on a node that runs without Kubernetes. */
  readonly kube: () => Promise<KubeClient> | undefined;
  /** Opens a connection of its own to the datastore, also while the member is paused. */
  readonly connect: (spec: NodeSpec) => Promise<Datastore>;
  /** Returns a client for the other control planes; undefined when none is known. @param node default: this node */
  readonly link: (node?: LocalNode) => Promise<PeerClient | undefined>;
  /** Like `link`, but throws when no other control plane is known. */
  readonly controlPlane: () => Promise<PeerClient>;
  /** Deletes this node's copies of the cluster's data. */
  readonly forgetCluster: () => Promise<void>;
}
