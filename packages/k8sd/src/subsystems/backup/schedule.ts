import type { SnapshotScheduleRequest, SnapshotScheduleStatus } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../../core/host/paths.ts";
import type { SnapshotSchedule } from "../../core/ledger/snapshot-schedule.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import { checkedDirectory } from "./list.ts";
import { type SnapshotSettings, type SnapshotTaken, withoutKey, withoutStore } from "./settings.ts";

export interface ScheduleDeps {
  readonly paths: Pick<Paths, "snapshots">;
  readonly settings: () => Promise<SnapshotSettings>;
  readonly self: () => { readonly nodeId: string };
  readonly now: () => number;
  readonly members: () => readonly Pick<KnownMember, "id" | "name" | "role" | "state">[];
}

/** A save reads and tests all data, so a shorter interval would keep the cluster busy. */
const minIntervalMs = 60_000;
/** Interval after a failure, unless the next snapshot is due earlier. */
const retryMs = 10 * 60_000;

/** Milliseconds until the next snapshot is due. */
export function untilDue(
  { everyMs, firstAt = 0 }: Pick<SnapshotSchedule, "everyMs" | "firstAt">,
  taken: SnapshotTaken | undefined,
  now: number,
): number {
  const { at, failedAt } = taken ?? {};
  const due = at === undefined ? firstAt : at + everyMs;
  const retryAt = failedAt === undefined ? 0 : failedAt + Math.min(everyMs, retryMs);
  // A time far in the future means that the clock was set back, which must not stop the schedule.
  const waits = [due - now, retryAt - now].filter((wait) => wait <= 2 * everyMs);
  return Math.max(0, ...waits);
}

/**
 * The node that saves the next snapshot: the one where the schedule was set, because its directory is there, or else
 * the first control plane.
 */
export function whoseTurn(
  schedule: SnapshotSchedule,
  members: ReturnType<ScheduleDeps["members"]>,
): string | undefined {
  const controlPlanes = members.filter(({ role, state }) => role === "control-plane" && state === "active");
  const own = controlPlanes.find(({ id }) => id === schedule.nodeId);
  return (own ?? controlPlanes.toSorted((a, b) => (a.id < b.id ? -1 : 1))[0])?.id;
}

export function createSchedule(deps: ScheduleDeps) {
  return {
    async schedule(signal: AbortSignal): Promise<SnapshotScheduleStatus> {
      const now = deps.now();
      const settings = await deps.settings();
      const { schedule, taken } = await settings.state(signal);
      const last = taken?.at === undefined ? {} : { last: new Date(taken.at).toISOString(), path: taken.path };
      const failure =
        taken?.failedAt === undefined ? {} : { failed: new Date(taken.failedAt).toISOString(), error: taken.error };
      if (schedule === undefined) return { ...last, ...failure };
      const turn = whoseTurn(schedule, deps.members());
      return {
        schedule: {
          every: schedule.everyMs * 1e6,
          keep: schedule.keep,
          directory: schedule.store ? "" : schedule.directory || deps.paths.snapshots,
          store: schedule.store ?? false,
          node: deps.members().find(({ id }) => id === turn)?.name ?? "",
        },
        ...last,
        ...failure,
        next: new Date(now + untilDue(schedule, taken, now)).toISOString(),
      };
    },

    async setSchedule(request: SnapshotScheduleRequest, signal: AbortSignal): Promise<void> {
      const settings = await deps.settings();
      if (request.every === 0) return settings.setSchedule(undefined, signal);
      const everyMs = Math.ceil(request.every / 1e6);
      if (everyMs < minIntervalMs) {
        throw new AppError("invalid", "cannot save snapshots more often than once a minute", { field: "--every" });
      }
      if ((await settings.lock(signal)) === undefined) throw withoutKey();
      const { keep, store } = request;
      if (store && (await settings.store(signal)) === undefined) throw withoutStore();
      const directory = checkedDirectory(request.directory || deps.paths.snapshots);
      const { nodeId } = deps.self();
      await settings.setSchedule({ everyMs, keep, directory, store, nodeId }, signal);
    },
  };
}
