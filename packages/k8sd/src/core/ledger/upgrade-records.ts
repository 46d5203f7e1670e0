import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { Role } from "../components/component.ts";
import { createLedgerStore, type Stored, untilSwapped } from "./store.ts";

/** A release of k8sd with its programs. */
export interface Release {
  /** Distinguishes two builds of the same versions. */
  readonly revision: string;
  readonly k8sd: string;
  /** Absent in a release without Kubernetes. */
  readonly kubernetes?: string | undefined;
}

/** What a node last told of its releases. */
export interface ReleaseReport {
  /** ID of the member. */
  readonly id: string;
  /** Absent when k8sd was not installed from a package. */
  readonly current?: Release | undefined;
  /** The release that waits for its turn. */
  readonly next?: Release | undefined;
  /** What keeps the waiting release from working on this node. */
  readonly problems: readonly { readonly reason: string; readonly remedy: string }[];
  /** Why the node is not ready; "" when it is. */
  readonly unready: string;
}

/**
 *   waiting ──► draining ──► installing ──► done
 *      ▲            │            └────────► failed
 *      └abort, pause┘
 */
export type TurnState = "waiting" | "draining" | "installing" | "done" | "failed";

/** A node's part in an upgrade. */
export interface NodeTurn {
  readonly id: string;
  readonly name: string;
  readonly role: Role;
  /** The release that the node installs. */
  readonly revision: string;
  readonly state: TurnState;
  readonly reason?: string | undefined;
  /** True from the drain until its Node is schedulable again. Absent when a person had cordoned it. */
  readonly cordoned?: true | undefined;
}

export interface UpgradeRecord {
  readonly id: string;
  readonly phase: "running" | "paused" | "done" | "failed" | "aborted";
  readonly k8sd: string;
  readonly kubernetes?: string | undefined;
  /** True when the nodes are drained first. */
  readonly drains: boolean;
  /** Path of the snapshot from before the upgrade. */
  readonly snapshot?: string;
  /** What it waits for, or why it ended. */
  readonly reason?: string | undefined;
  /** In the order of their turns. */
  readonly nodes: readonly NodeTurn[];
}

/** True until the upgrade is done, has failed or is aborted. */
export const isOpen = ({ phase }: Pick<UpgradeRecord, "phase">): boolean => phase === "running" || phase === "paused";

export const upgradeKey = "k8sd/upgrade/current";
const reportsPrefix = "k8sd/upgrade/releases/";

/** The state of the cluster's upgrade, which any control plane can continue. */
export function createUpgradeRecords(datastore: Pick<Datastore, "range" | "txn">) {
  const store = createLedgerStore(datastore);
  return {
    read: async (signal: AbortSignal) => (await store.read<UpgradeRecord>(upgradeKey, signal))?.value,

    /** @param next returns the same record when nothing changes */
    change: <T extends UpgradeRecord | undefined>(
      next: (record: UpgradeRecord | undefined) => T,
      signal: AbortSignal,
    ): Promise<T> =>
      untilSwapped("change the state of the upgrade", signal, async () => {
        const seen = await store.read<UpgradeRecord>(upgradeKey, signal);
        const value = next(seen?.value);
        if (isDeepStrictEqual(value, seen?.value)) return { value };
        const revision = await store.swap([{ key: upgradeKey, seen }], [{ key: upgradeKey, value }], signal);
        return revision === undefined ? undefined : { value };
      }).then(({ value }) => value),

    reports: async (signal: AbortSignal): Promise<ReadonlyMap<string, ReleaseReport>> => {
      const found = await store.list<ReleaseReport>(reportsPrefix, signal);
      return new Map(found.map(({ value }: Stored<ReleaseReport>) => [value.id, value]));
    },

    /** Writes only a change, because each node reports again and again. */
    report: async (report: ReleaseReport, signal: AbortSignal): Promise<void> => {
      const key = reportsPrefix + report.id;
      const before = await store.read<ReleaseReport>(key, signal);
      // Undefined fields are not stored.
      if (before !== undefined && isDeepStrictEqual(before.value, JSON.parse(JSON.stringify(report)))) return;
      await store.write([{ key, value: report }], signal);
    },

    /** Deletes the reports of nodes that are no members any more. */
    forget: async (isMember: (id: string) => boolean, signal: AbortSignal): Promise<void> => {
      const gone = (await store.keys(reportsPrefix, signal)).filter(
        (key) => !isMember(key.slice(reportsPrefix.length)),
      );
      if (gone.length > 0)
        await store.write(
          gone.map((key) => ({ key, value: undefined })),
          signal,
        );
    },
  };
}

export type UpgradeRecords = ReturnType<typeof createUpgradeRecords>;
