import { describe, expect, test } from "vitest";
import { untilDue, whoseTurn } from "../../../../src/subsystems/backup/schedule.ts";

const hour = 3_600_000;
const now = 1_700_000_000_000;

describe("the schedule of snapshots", () => {
  test.each<[string, Parameters<typeof untilDue>[1], number]>([
    ["immediately without an earlier snapshot", undefined, 0],
    ["an interval after the start of the last one", { at: now - hour, path: "" }, 5 * hour],
    ["immediately when the last one is old", { at: now - 100 * hour, path: "" }, 0],
    ["ten minutes after a failure", { at: now - 7 * hour, path: "", failedAt: now - 60_000, error: "" }, 540_000],
    [
      "after the normal interval when the last failure is old",
      { at: now - hour, path: "", failedAt: now - 2 * hour },
      5 * hour,
    ],
    ["ten minutes after the first attempt failed", { failedAt: now, error: "" }, 600_000],
    ["immediately when the clock was set back", { at: now + 1000 * hour, path: "" }, 0],
    ["ten minutes after a failure when the clock was set back", { at: now + 1000 * hour, failedAt: now }, 600_000],
  ])("saves the next snapshot %s", (_, taken, wait) => {
    expect(untilDue({ everyMs: 6 * hour }, taken, now)).toBe(wait);
  });

  test("waits at most one interval after a failure", () => {
    expect(untilDue({ everyMs: 120_000 }, { failedAt: now, error: "" }, now)).toBe(120_000);
  });

  const schedule = { everyMs: hour, keep: 0, directory: "/s", nodeId: "b" };
  const member = (
    id: string,
    state: "active" | "leaving" = "active",
    role: "control-plane" | "worker" = "control-plane",
  ) => ({ id, name: id, role, state }) as const;

  test("runs on the node where it was set, or on another control plane when that node is lost", () => {
    expect(whoseTurn(schedule, [member("a"), member("b"), member("c")])).toBe("b");
    expect(whoseTurn(schedule, [member("c"), member("a"), member("b", "leaving")])).toBe("a");
    expect(whoseTurn(schedule, [member("a", "active", "worker"), member("c")])).toBe("c");
    expect(whoseTurn(schedule, [])).toBeUndefined();
  });
});
