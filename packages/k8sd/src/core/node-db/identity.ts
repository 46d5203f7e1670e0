import { isDeepStrictEqual } from "node:util";
import type { NodeDb } from "./node-db.ts";

/** The node's own record, available at start without the datastore. */
export interface NodeIdentity<Node> {
  readonly id: string;
  readonly clusterId: string;
  readonly node: Node;
}

export interface IdentityStore<Node> {
  read(): NodeIdentity<Node> | undefined;
  /** Makes the node a member of its cluster: this write marks it as initialised. */
  commit(identity: NodeIdentity<Node>, atMs: number): void;
  clear(): void;
}

export function createIdentityStore<Node extends object>(
  db: NodeDb,
  form: { readonly read: (stored: unknown) => Node; readonly write: (node: Node) => object },
): IdentityStore<Node> {
  const read = db.prepare<[], { id: string; cluster_id: string; view: string }>(
    "SELECT id, cluster_id, view FROM node WHERE only_row = 1",
  );
  const write = db.prepare<[string, string, string, number]>(
    "INSERT OR REPLACE INTO node (only_row, id, cluster_id, view, committed_at) VALUES (1, ?, ?, ?, ?)",
  );
  const clear = db.prepare("DELETE FROM node");
  let known: { readonly row: object; readonly identity: NodeIdentity<Node> } | undefined;
  return {
    read: () => {
      const row = read.get();
      if (row === undefined) return undefined;
      // `form.read` computes the node's whole spec, and this is called often.
      if (known === undefined || !isDeepStrictEqual(known.row, row)) {
        const node = form.read(JSON.parse(row.view));
        known = { row, identity: { id: row.id, clusterId: row.cluster_id, node } };
      }
      return known.identity;
    },
    commit: ({ id, clusterId, node }, atMs) => {
      write.run(id, clusterId, JSON.stringify(form.write(node)), atMs);
    },
    clear: () => {
      clear.run();
    },
  };
}
