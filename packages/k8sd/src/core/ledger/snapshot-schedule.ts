export const snapshotScheduleKey = "k8sd/snapshots/schedule";

/** Schedule for automatic snapshots. */
export interface SnapshotSchedule {
  /** Interval between the starts of two saves, in milliseconds. */
  readonly everyMs: number;
  /** Number of snapshots to keep; 0 for all. */
  readonly keep: number;
  /** "" for the default directory of the node that saves. */
  readonly directory: string;
  /** True to save to the store instead of a directory. */
  readonly store?: boolean;
  /** ID of the node on which the schedule was set. */
  readonly nodeId: string;
  /** When the first snapshot is due, in milliseconds since the Unix epoch; absent: at once. */
  readonly firstAt?: number;
  /** Free disk space that a save must leave, in addition to what it needs. */
  readonly reserveBytes?: number;
}

const hourMs = 3_600_000;

/** The schedule that a bootstrap records. */
export function defaultSnapshotSchedule(nodeId: string, now: number): SnapshotSchedule {
  return {
    everyMs: 12 * hourMs,
    keep: 5,
    directory: "",
    nodeId,
    // A snapshot is an operation, which would block the joins that follow a bootstrap.
    firstAt: now + hourMs,
    // Twice the limit below which kubelet evicts Pods.
    reserveBytes: 2 * 1024 ** 3,
  };
}
