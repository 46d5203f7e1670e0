import type { Revision } from "./revisions.ts";

export interface ReleaseFacts {
  readonly addon: string;
  /** Of the wanted chart and values. */
  readonly digest: string;
  readonly history: readonly Revision[];
  /** True when k8sd started Helm and did not see it end. */
  readonly wasInterrupted: boolean;
  readonly takesOwnership: boolean;
  /** Upgrade although the chart and the values are the same. */
  readonly isRepair: boolean;
  readonly timeoutMs: number;
  readonly now: number;
}

export type ReleasePlan =
  | { readonly kind: "none" }
  | { readonly kind: "foreign"; readonly addon: string | undefined }
  /** Somebody else's Helm may still run. */
  | { readonly kind: "wait"; readonly status: string }
  | {
      readonly kind: "deploy";
      /** The last revision was interrupted, and blocks Helm until it is marked as failed. */
      readonly unblock: Revision | undefined;
      /** The revision to which a failure returns; undefined before the first success. */
      readonly good: Revision | undefined;
      /** An unfinished revision of other content may have left objects that only a rollback deletes. */
      readonly rollsBackFirst: boolean;
    };

/** Decides the next step for a release. No plan uninstalls it. */
export function planRelease(facts: ReleaseFacts): ReleasePlan {
  const { history, digest } = facts;
  const last = history.at(-1);
  if (last === undefined || last.status === "uninstalled") {
    return { kind: "deploy", unblock: undefined, good: undefined, rollsBackFirst: false };
  }
  const isOurs = last.addon === facts.addon;
  if (!isOurs && !facts.takesOwnership) return { kind: "foreign", addon: last.addon };
  const isDeployed = last.status === "deployed";
  if (isDeployed && isOurs && last.digest === digest && !facts.isRepair) return { kind: "none" };
  const isPending = last.status.startsWith("pending-") || last.status === "uninstalling";
  if (isPending && !facts.wasInterrupted && facts.now - last.createdAt < facts.timeoutMs) {
    return { kind: "wait", status: last.status };
  }
  const good = history.findLast(({ status }) => status === "deployed");
  const rollsBackFirst = good !== undefined && !isDeployed && last.digest !== digest;
  return { kind: "deploy", unblock: isPending ? last : undefined, good, rollsBackFirst };
}
