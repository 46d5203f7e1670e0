import type { NodeDb } from "../../core/node-db/node-db.ts";

/** Present while the agent API is switched on. */
export interface AgentApiSettings {
  /** `ip:port`, or `:port` for all addresses. */
  readonly address: string;
}

/** For clusters that are created through the API: as for `k8s bootstrap --address` and `--file`. */
export interface AgentDefaults {
  readonly address: string;
  readonly config: object;
}

/** A change of the settings. */
export interface AgentApiOrder {
  /** "" switches the API off. */
  readonly address: string;
  /** Absent values stay as they are. */
  readonly defaults: Partial<AgentDefaults>;
}

/** Issues the certificates of the agent API's server and clients. Kept while the API is off, so that clients stay valid. */
export interface AgentApiAuthority {
  /** PEM. */
  readonly certificate: string;
  readonly key: string;
}

/** What clients want of the cluster, beside the node's record. */
export interface AgentCluster {
  /** Absent until the cluster exists. Wishes for another cluster do not count. */
  readonly clusterId?: string;
  /** ID of the request that creates the cluster. */
  readonly request?: string;
  readonly wish: object;
  /** The failed operation whose remains a client has deleted. */
  readonly dismissed?: string;
}

/** The last upgrade of the cluster. */
export interface AgentUpgrade {
  readonly phase: "none" | "running" | "done" | "failed" | "aborted";
  readonly reason?: string;
}

interface Values {
  readonly settings: AgentApiSettings;
  readonly defaults: AgentDefaults;
  readonly upgrade: AgentUpgrade;
  readonly authority: AgentApiAuthority;
  readonly cluster: AgentCluster;
  readonly conditions: readonly AgentCondition[];
}

/** A condition of the Cluster object, with the time of its last change. */
export interface AgentCondition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly severity?: string;
  readonly lastTransitionTime: string;
}

export interface AgentApiStore {
  read<K extends keyof Values>(name: K): Values[K] | undefined;
  write<K extends keyof Values>(name: K, value: Values[K]): void;
  remove(name: keyof Values): void;
}

export function createAgentApiStore(db: NodeDb): AgentApiStore {
  const read = db.prepare<[string], { value: string }>("SELECT value FROM agent_api WHERE name = ?");
  const write = db.prepare("INSERT OR REPLACE INTO agent_api (name, value) VALUES (?, ?)");
  const remove = db.prepare("DELETE FROM agent_api WHERE name = ?");
  return {
    read: <K extends keyof Values>(name: K) => {
      const row = read.get(name);
      // Written below with the type of this name.
      return row && (JSON.parse(row.value) as Values[K]);
    },
    write: (name, value) => void write.run(name, JSON.stringify(value)),
    remove: (name) => void remove.run(name),
  };
}
