import { randomUUID } from "node:crypto";
import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { orAborted } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Controller } from "../../core/operations/controller.ts";
import { type ScheduleDeps, untilDue, whoseTurn } from "./schedule.ts";
import type { SnapshotSettings } from "./settings.ts";

export interface ScheduledSnapshotsDeps {
  readonly snapshots: {
    settings(): Promise<SnapshotSettings>;
    save(
      order: { readonly directory: string; readonly store: boolean; readonly keep: number; readonly timeoutMs: number },
      options: { readonly requestId: string },
    ): { readonly result: Promise<{ readonly path: string }> };
  };
  readonly members: ScheduleDeps["members"];
  readonly log: Logger;
  readonly now: () => number;
}

/** A changed schedule applies within this time. */
const lookMs = 15_000;

/** Saves scheduled snapshots when it is this node's turn. */
export function saveScheduledSnapshots(nodeId: string, deps: ScheduledSnapshotsDeps): Controller {
  const { snapshots, log, now } = deps;
  return {
    name: "save-scheduled-snapshots",
    reconcile: async (signal) => {
      const settings = await snapshots.settings();
      const schedule = await settings.schedule(signal);
      if (schedule === undefined || whoseTurn(schedule, deps.members()) !== nodeId) return lookMs;
      const taken = await settings.taken(signal);
      const wait = untilDue(schedule, taken, now());
      if (wait > 0) return Math.min(wait, lookMs);
      const at = now();
      try {
        const { directory, keep, store = false } = schedule;
        const run = snapshots.save({ directory, store, keep, timeoutMs: 0 }, { requestId: randomUUID() });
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
