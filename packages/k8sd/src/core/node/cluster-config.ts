import { isDeepStrictEqual } from "node:util";
import { type ClusterConfig, clusterConfig } from "../config/types.ts";
import { isNewer, noHead } from "../mesh/types.ts";
import type { NodeDb } from "../node-db/node-db.ts";

/** The cluster's configuration and its position in the ledger's history. */
export interface KnownClusterConfig {
  readonly config: ClusterConfig;
  /** Epoch of the ledger. Revisions are comparable only within one epoch. */
  readonly epoch: number;
  /** Revision of the last change to the configuration. */
  readonly revision: number;
}

/**
 * The latest configuration of the cluster that this node knows. Kept in node.db for restarts and for times without the
 * cluster.
 */
export interface KnownConfig {
  /** Undefined until the node receives a configuration after its bootstrap or join. */
  current(): KnownClusterConfig | undefined;
  /**
   * Calls the listener after each change, also of the revision alone.
   * @returns removes the listener
   */
  onChange(listener: (known: KnownClusterConfig) => void): () => void;
  /** Stores a configuration read from the ledger, even when it is older than the known one. */
  take(known: KnownClusterConfig): void;
  /** Stores a configuration received from another node if it is newer than the known one. */
  hear(known: KnownClusterConfig): void;
  /** Deletes the configuration when the node leaves its cluster. */
  forget(): void;
}

export function createKnownConfig(db: NodeDb): KnownConfig {
  const read = db.prepare<[], { epoch: number; revision: number; config: string }>(
    "SELECT epoch, revision, config FROM cluster_config WHERE only_row = 1",
  );
  const write = db.prepare<[number, number, string]>(
    "INSERT OR REPLACE INTO cluster_config (only_row, epoch, revision, config) VALUES (1, ?, ?, ?)",
  );
  const clear = db.prepare("DELETE FROM cluster_config");
  const listeners = new Set<(known: KnownClusterConfig) => void>();
  const row = read.get();
  let current: KnownClusterConfig | undefined = row && { ...row, config: clusterConfig.parse(JSON.parse(row.config)) };

  function take(known: KnownClusterConfig): void {
    if (isDeepStrictEqual(known, current)) return;
    write.run(known.epoch, known.revision, JSON.stringify(known.config));
    current = known;
    for (const listener of listeners) listener(known);
  }

  return {
    current: () => current,
    onChange: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    take,
    hear: (known) => {
      if (isNewer(known, current ?? noHead)) take(known);
    },
    forget: () => {
      clear.run();
      current = undefined;
    },
  };
}
