import { isRemoving, type Wanted } from "../records.ts";

/** What a control plane knows about one name. */
export interface EntryFacts {
  /** Digest of the files in its folder; undefined without any. */
  readonly digest: string | undefined;
  /** The digest that it handled last; undefined when it never had these files in this cluster. */
  readonly handled: string | undefined;
  readonly wanted: Wanted | undefined;
  readonly nodeId: string;
  readonly isMember: (id: string) => boolean;
}

export type EntryPlan =
  | { readonly kind: "none" | "remove" }
  /** "store" reads the files; "nodes" changes only the list of nodes that have them. */
  | { readonly kind: "store" | "nodes"; readonly nodes: readonly string[] }
  | { readonly kind: "refuse"; readonly why: "taken" | "differs" };

/**
 * Control planes may have the same files: the latest edit wins, and the last deletion removes the add-on. A folder that never had
 * the files, as on a new machine after a restore, removes nothing.
 */
export function planEntry({ digest, handled, wanted, nodeId, isMember }: EntryFacts): EntryPlan {
  const stored = wanted === undefined || isRemoving(wanted) ? undefined : wanted;
  const others = (stored?.folder?.nodes ?? []).filter((id) => id !== nodeId && isMember(id));
  const nodes = [...others, nodeId];
  if (digest === undefined) {
    if (handled === undefined || stored?.folder === undefined) return { kind: "none" };
    return others.length === 0 ? { kind: "remove" } : { kind: "nodes", nodes: others };
  }
  if (stored === undefined) return { kind: "store", nodes };
  if (stored.folder === undefined) return { kind: "refuse", why: "taken" };
  if (stored.folder.digest === digest) {
    return stored.folder.nodes.includes(nodeId) ? { kind: "none" } : { kind: "nodes", nodes };
  }
  return handled !== digest || others.length === 0 ? { kind: "store", nodes } : { kind: "refuse", why: "differs" };
}
