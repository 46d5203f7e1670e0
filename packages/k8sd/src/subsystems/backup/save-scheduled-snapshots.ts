import { randomUUID } from "node:crypto";
import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { orAborted } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { SaveOrder } from "./api.ts";
import { localKeyNotice, missingBackupNotice } from "./backup-notices.ts";
import { type ScheduleDeps, untilDue, whoseTurn } from "./schedule.ts";
import type { SnapshotSettings } from "./settings.ts";

export interface ScheduledSnapshotsDeps {
  readonly snapshots: {
    settings(): Promise<Pick<SnapshotSettings, "state" | "setTaken">>;
    save(
      order: SaveOrder,
      options: { readonly requestId: string },
    ): { readonly result: Promise<{ readonly path: string }> };
  };
  readonly members: ScheduleDeps["members"];
  readonly notices: Pick<Notices, "set">;
  readonly log: Logger;
  readonly now: () => number;
}

/** A changed schedule applies within this time. */
const lookMs = 15_000;

/** Saves scheduled snapshots when it is this node's turn, and notes in the status when the backups need attention. */
export function saveScheduledSnapshots(nodeId: string, deps: ScheduledSnapshotsDeps): Controller {
  const { snapshots, notices, log, now } = deps;
  const since = now();
  return {
    name: "save-scheduled-snapshots",
    reconcile: async (signal) => {
      const settings = await snapshots.settings();
      const state = await settings.state(signal);
      const { schedule, taken } = state;
      const turn = schedule && whoseTurn(schedule, deps.members());
      const saver = deps.members().find(({ id }) => id === turn)?.name ?? "a control plane";
      const facts = { ...state, saver, since, now: now() };
      notices.set("RecentBackup", missingBackupNotice(facts));
      notices.set("SnapshotKeySafe", localKeyNotice(facts));
      if (schedule === undefined || turn !== nodeId) return lookMs;
      const wait = untilDue(schedule, taken, now());
      if (wait > 0) return Math.min(wait, lookMs);
      const at = now();
      try {
        const { directory, keep, store = false, reserveBytes } = schedule;
        const order = { directory, store, keep, reserveBytes, origin: "scheduled", timeoutMs: 0 } as const;
        const run = snapshots.save(order, { requestId: randomUUID() });
        const { path } = await orAborted(run.result, signal);
        await settings.setTaken({ at, path }, signal);
        log.info({ path }, "Saved a snapshot");
      } catch (error) {
        signal.throwIfAborted();
        // Another operation is running, which is no failure: try again soon.
        if (isKind(error, "conflict") && error.retryable) return lookMs;
        log.error({ error: errorText(error) }, "Cannot save a scheduled snapshot");
        await settings.setTaken({ ...taken, failedAt: at, error: errorText(error) }, signal);
      }
      return lookMs;
    },
  };
}
