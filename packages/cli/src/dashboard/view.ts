/** What the dashboard and `k8s status --watch` show: the only source of their words. All texts are plain text. */
export interface ClusterView {
  /** Name of the node that observed this. */
  readonly node: string;
  /** Time of this view, in RFC 3339. */
  readonly at: string;
  /** The worst state of all problems. */
  readonly state: State;
  /** "All is well" or "2 problems". */
  readonly summary: string;
  /** The most serious first. */
  readonly problems: readonly Problem[];
  readonly sections: readonly Section[];
  /** The last day of this node. */
  readonly plots: readonly Plot[];
}

export type State = "ok" | "warning" | "failed" | "unknown";

export interface Problem {
  readonly state: State;
  /** What has the problem, such as the name of a node. */
  readonly subject: string;
  readonly message: string;
  /** Solves the problem or shows more about it. */
  readonly command?: string;
  readonly since?: string;
}

export interface Section {
  /** nodes, datastore, features, certificates, operations, versions or audit */
  readonly id: string;
  readonly title: string;
  /** Time of the facts when they are old. */
  readonly observedAt?: string;
  /** Why the facts are old or missing. */
  readonly note?: string;
  readonly columns: readonly string[];
  readonly rows: readonly Row[];
  /** Shown instead of the table when there are no rows. */
  readonly empty: string;
}

export interface Row {
  readonly state?: State;
  readonly cells: readonly Cell[];
  readonly command?: string;
}

/** `part`, from 0 to 1, is drawn as a meter: a size in its quota, the life that remains, progress. */
export type Cell = string | { readonly text: string; readonly part: number };

export interface Plot {
  readonly id: string;
  readonly title: string;
  readonly unit: string;
  /** Seconds since the Unix epoch, in ascending order. */
  readonly times: readonly number[];
  /** One for each time; null where nothing was measured. */
  readonly values: readonly (number | null)[];
}
