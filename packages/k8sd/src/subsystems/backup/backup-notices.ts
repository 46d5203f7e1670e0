import { timeText } from "@k8sd/lib/time-text.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { BackupState } from "./settings.ts";

export interface BackupFacts extends BackupState {
  /** Name of the node that saves the scheduled snapshots. */
  readonly saver: string;
  /** Since when this node looks at the backups. */
  readonly since: number;
  readonly now: number;
}

/** Leaves time for a large snapshot and for retries. */
const graceMs = 3_600_000;
const recentDays = 7;

/** Notes that the schedule is behind, or that a cluster without one has no recent snapshot. */
export function missingBackupNotice(facts: BackupFacts): Notice | undefined {
  const message = facts.schedule === undefined ? withoutSchedule(facts) : behindSchedule(facts);
  return message === undefined ? undefined : { reason: "NoRecentSnapshot", message, harmless: true };
}

function behindSchedule({ schedule, taken = {}, saver, since, now }: BackupFacts): string | undefined {
  const { at, error } = taken;
  const dueAt = at === undefined ? (schedule?.firstAt ?? 0) : at + (schedule?.everyMs ?? 0);
  // After a boot, the overdue snapshot gets its time. A known failure needs none.
  if (now - (error === undefined ? Math.max(dueAt, since) : dueAt) < graceMs) return undefined;
  const last =
    at === undefined ? "no scheduled snapshot was saved yet" : `the last scheduled snapshot is of ${timeText(at)}`;
  if (error === undefined) return `${last}. Check that ${saver}, which saves them, is running.`;
  return `${last}, and the latest attempt on ${saver} failed: ${error}. k8sd tries again; see 'k8s snapshot schedule'.`;
}

function withoutSchedule({ isOff, hasKey, savedAt = 0, taken, since, now }: BackupFacts): string | undefined {
  const isRecent = now - Math.max(savedAt, taken?.at ?? 0) < recentDays * 24 * 3_600_000;
  if (isOff || isRecent || now - since < graceMs) return undefined;
  const key = hasKey ? "" : "'k8s snapshot key --out FILE' and ";
  return `k8sd knows of no snapshot of the last ${recentDays} days. Run ${key}'k8s snapshot schedule --every 12h --keep 5'. If you back up the cluster in another way, 'k8s snapshot schedule --off' removes this note.`;
}

/** Notes that snapshots exist which only the local key decrypts. */
export function localKeyNotice({ schedule, taken, hasKey, saver }: BackupFacts): Notice | undefined {
  if (schedule === undefined || hasKey || taken?.at === undefined) return undefined;
  const message = `the cluster's snapshots and their key exist only on ${saver}, and are lost with its disk. Run 'k8s snapshot key --out FILE' and keep the file elsewhere, then choose another place with 'k8s snapshot schedule'.`;
  return { reason: "LocalKey", message, harmless: true };
}
