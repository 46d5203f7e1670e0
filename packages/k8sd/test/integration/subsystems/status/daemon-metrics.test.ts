import { expect, test } from "vitest";
import { createJournal } from "../../../../src/core/node-db/journal.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";
import { daemonMetrics } from "../../../../src/subsystems/status/daemon-metrics.ts";

test("the daemon's metrics tell of its process, its operations and the other nodes", async () => {
  using db = openNodeDb(":memory:");
  let now = 1_000_000;
  const journal = createJournal(db, () => now);
  for (const [id, tookMs] of [
    ["a", 9_000],
    ["b", 2_000],
  ] as const) {
    journal.begin({ id, requestId: id, kind: "snapshot", plan: "{}", secret: undefined });
    now += tookMs;
    journal.finish(id, "done", {});
  }
  journal.begin({ id: "c", requestId: "c", kind: "remove", plan: "{}", secret: undefined });
  const seen = { incarnation: 1, since: 0, lastContact: 5_000, rttMs: 2, skewMs: -500 };
  const text = await daemonMetrics({
    journal,
    nodeId: "1",
    liveness: () =>
      new Map([
        ["1", { ...seen, state: "alive" }],
        ["2", { ...seen, state: "alive" }],
        ["3", { ...seen, state: "dead", rttMs: undefined, skewMs: undefined }],
      ]),
    members: () => [{ id: "2", name: "n2" }] as never,
  });
  const samples = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  expect(samples.filter((line) => line.startsWith("k8sd_operation") || line.startsWith("k8sd_mesh"))).toEqual([
    'k8sd_operations{kind="remove",state="running"} 1',
    'k8sd_operations{kind="snapshot",state="done"} 2',
    'k8sd_operation_finished_timestamp_seconds{kind="snapshot",state="done"} 1011',
    'k8sd_operation_duration_seconds{kind="snapshot",state="done"} 2',
    "k8sd_mesh_running 1",
    'k8sd_mesh_peer_up{member="n2"} 1',
    'k8sd_mesh_peer_up{member="3"} 0',
    'k8sd_mesh_peer_last_contact_timestamp_seconds{member="n2"} 5',
    'k8sd_mesh_peer_last_contact_timestamp_seconds{member="3"} 5',
    'k8sd_mesh_peer_round_trip_seconds{member="n2"} 0.002',
    'k8sd_mesh_peer_clock_skew_seconds{member="n2"} -0.5',
  ]);
  const value = (name: string) => Number(new RegExp(`^${name} (.+)$`, "m").exec(text)?.[1]);
  expect(value("process_resident_memory_bytes")).toBeGreaterThan(10_000_000);
  expect(value("process_cpu_seconds_total")).toBeGreaterThan(0);
  expect(Math.abs(value("process_start_time_seconds") - (Date.now() / 1000 - process.uptime()))).toBeLessThan(60);
  expect(value("process_open_fds")).toBeGreaterThan(2);
});
