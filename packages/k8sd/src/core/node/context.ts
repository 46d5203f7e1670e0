import type { Logger } from "pino";
import type { MachineFacts } from "../components/component.ts";
import type { Host } from "../host/host.ts";
import type { Audit } from "../node-db/audit.ts";
import type { IdentityStore } from "../node-db/identity.ts";
import type { Journal } from "../node-db/journal.ts";
import type { Runner } from "../operations/runner.ts";
import type { Seal } from "../secrets/seal.ts";
import type { Connections } from "./connections.ts";
import type { NodeKey } from "./key.ts";
import type { Notices } from "./notices.ts";
import type { LocalNode, Self } from "./record.ts";

/** The parts of k8sd that run only on a member of a cluster: listener, connections and controllers. */
export interface MemberRuntime {
  /** Opens the listener for other nodes, or moves it to this address. Idempotent. */
  open(address: string): Promise<void>;
  /** Makes an open listener use the present certificates. */
  reload(): Promise<void>;
  close(): Promise<void>;
  /** Stops everything but the listener, so that an operation can use the datastore exclusively. */
  pause(): Promise<void>;
  /** Starts everything for the current membership. Idempotent. */
  resume(): void;
  /** Makes k8sd's own connections use the node's new certificates. */
  renewConnections(): void;
}

/** The node of which this machine is a copy. */
export interface Original {
  readonly name: string;
  /** `ip:port` of its k8sd. */
  readonly address: string;
}

/** Shared by the operations and controllers of this node. */
export interface NodeContext {
  readonly host: Host;
  readonly machine: MachineFacts;
  /** False when k8sd runs without the Kubernetes programs. */
  readonly kubernetes: boolean;
  readonly nodeKey: NodeKey;
  readonly identity: IdentityStore<LocalNode>;
  /** This node's membership; throws before a bootstrap or join. */
  readonly member: () => Self;
  /** Set while this machine is a copy of a running node. It then takes no part in the cluster. */
  readonly original: () => Original | undefined;
  /** This member's connections to its cluster. */
  readonly connections: () => Connections;
  /** Versions of k8sd and the programs on this node. */
  readonly versions: (signal: AbortSignal) => Promise<Readonly<Record<string, string>>>;
  /** Encrypts stored secrets; created at the first use. */
  readonly seal: () => Promise<Seal>;
  readonly runner: Runner;
  readonly journal: Journal;
  /** True while an operation is unfinished. */
  readonly isBusy: () => boolean;
  readonly audit: Audit;
  readonly notices: Notices;
  readonly log: Logger;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}
