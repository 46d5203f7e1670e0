import { AppError } from "@k8sd/lib/app-error.ts";
import { pino } from "pino";
import { describe, expect, test } from "vitest";
import { defaultSnapshotSchedule, type SnapshotSchedule } from "../../../../src/core/ledger/snapshot-schedule.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { saveScheduledSnapshots } from "../../../../src/subsystems/backup/save-scheduled-snapshots.ts";
import type { BackupState, SnapshotSettings, SnapshotTaken } from "../../../../src/subsystems/backup/settings.ts";

const hour = 3_600_000;
const start = 1_700_000_000_000;
const signal = new AbortController().signal;

function setUp(schedule: SnapshotSchedule | undefined, known: Partial<BackupState> = {}) {
  const state = { now: start, taken: undefined as SnapshotTaken | undefined, orders: [] as object[] };
  let outcome: () => Promise<{ readonly path: string }> = async () => ({ path: "/s/a" });
  const settings: Pick<SnapshotSettings, "state" | "setTaken"> = {
    state: async () => ({ schedule, taken: state.taken, hasKey: true, isOff: false, ...known }),
    setTaken: async (taken) => {
      state.taken = taken;
    },
  };
  const notices = createNotices();
  const controller = saveScheduledSnapshots("a", {
    snapshots: {
      settings: async () => settings,
      save: (order) => {
        state.orders.push(order);
        return { result: outcome() };
      },
    },
    members: () => [
      { id: "a", name: "n1", role: "control-plane", state: "active" },
      { id: "b", name: "n2", role: "control-plane", state: "active" },
    ],
    notices,
    log: pino({ level: "silent" }),
    now: () => state.now,
  });
  return {
    state,
    look: () => controller.reconcile(signal),
    notes: async () => {
      await controller.reconcile(signal);
      return notices.all().map(({ message, harmless }) => harmless && message);
    },
    saving: (next: typeof outcome) => {
      outcome = next;
    },
  };
}

const schedule = { everyMs: hour, keep: 3, directory: "/s", nodeId: "a" };

describe("scheduled snapshots", () => {
  test("are saved when they are due", async () => {
    const { state, look } = setUp(schedule);
    const begun = state.now;
    await look();
    expect(state.orders).toEqual([{ directory: "/s", store: false, keep: 3, origin: "scheduled", timeoutMs: 0 }]);
    expect(state.taken).toEqual({ at: begun, path: "/s/a" });
    state.now += hour - 1;
    await look();
    expect(state.orders.length).toBe(1);
    state.now += 1;
    await look();
    expect(state.orders.length).toBe(2);
  });

  test("are not saved without a schedule", async () => {
    const { state, look } = setUp(undefined);
    await look();
    expect(state.orders).toEqual([]);
  });

  test("are retried later after a failure, which is recorded beside the last success", async () => {
    const { state, look, saving } = setUp(schedule);
    await look();
    const { at } = state.taken ?? {};
    state.now += hour;
    saving(() => Promise.reject(new Error("disk full")));
    await look();
    await look();
    expect(state.orders.length).toBe(2);
    expect(state.taken).toEqual({ at, path: "/s/a", failedAt: state.now, error: "disk full" });
    saving(async () => ({ path: "/s/b" }));
    state.now += 10 * 60_000;
    await look();
    expect(state.taken).toEqual({ at: state.now, path: "/s/b" });
  });

  test("wait for a running operation without recording a failure", async () => {
    const { state, look, saving } = setUp(schedule);
    saving(() =>
      Promise.reject(new AppError("conflict", "cannot start snapshot: a join is under way", { retryable: true })),
    );
    await look();
    expect(state.taken).toBeUndefined();
    expect(state.orders.length).toBe(1);
  });
});

describe("the notes on backups", () => {
  test("of a new cluster begin with its first snapshot, an hour after the bootstrap, and end with a key", async () => {
    const known = { hasKey: false };
    const { state, look, notes } = setUp(defaultSnapshotSchedule("a", start), known);
    state.now += hour - 1;
    expect([await notes(), state.orders]).toEqual([[], []]);
    state.now += 1;
    await look();
    expect(state.orders).toMatchObject([{ directory: "", keep: 5, reserveBytes: 2 * 1024 ** 3 }]);
    expect(await notes()).toEqual([expect.stringContaining("their key exist only on n1")]);
    known.hasKey = true;
    expect(await notes()).toEqual([]);
  });

  test("name the failure of a schedule that is an hour behind", async () => {
    const { state, look, notes, saving } = setUp(schedule);
    await look();
    saving(() => Promise.reject(new Error("disk full")));
    state.now += hour;
    await look();
    expect(await notes()).toEqual([]);
    state.now += hour;
    expect(await notes()).toEqual([expect.stringMatching(/is of 2023-11-14T22:13:20Z, .* on n1 failed: disk full/)]);
  });

  test("name the node that does not save, an hour after this one has started", async () => {
    const { state, notes } = setUp({ ...schedule, nodeId: "b" });
    state.taken = { at: start - 100 * hour };
    expect(await notes()).toEqual([]);
    state.now += hour;
    expect(await notes()).toEqual([expect.stringContaining("Check that n2")]);
  });

  test.each([
    [{}, 1],
    [{ savedAt: start - 8 * 24 * hour }, 1],
    [{ savedAt: start - 6 * 24 * hour }, 0],
    [{ isOff: true }, 0],
  ])("of a cluster without a schedule and with %j are %i", async (known, count) => {
    const { state, notes } = setUp(undefined, known);
    expect(await notes()).toEqual([]);
    state.now += hour;
    expect(await notes()).toHaveLength(count);
  });
});
