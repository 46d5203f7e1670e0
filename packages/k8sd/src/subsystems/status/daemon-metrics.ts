import { readdir } from "node:fs/promises";
import { performance } from "node:perf_hooks";
import { type MetricFamily, prometheusText } from "@k8sd/lib/prometheus.ts";
import type { Liveness } from "../../core/mesh/member-table.ts";
import type { Journal } from "../../core/node-db/journal.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import { version } from "../../core/version.ts";

export interface DaemonMetricsDeps {
  readonly journal: Pick<Journal, "summary">;
  readonly nodeId: string;
  /** Undefined without a mesh. */
  readonly liveness: () => ReadonlyMap<string, Liveness> | undefined;
  readonly members: () => readonly KnownMember[];
}

/** Metrics of k8sd itself: its process, its operations and its view of the other nodes. */
export async function daemonMetrics(deps: DaemonMetricsDeps): Promise<string> {
  return prometheusText([...(await processMetrics()), ...operationMetrics(deps.journal), ...meshMetrics(deps)]);
}

/** Under the names that Prometheus' own libraries use, so that common dashboards show them. */
async function processMetrics(): Promise<readonly MetricFamily[]> {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed } = process.memoryUsage();
  const started = performance.timeOrigin / 1000;
  const whole = (value: number) => [{ value }];
  return [
    {
      name: "k8sd_info",
      help: "The version of k8sd.",
      samples: [{ labels: { version, node: process.versions.node }, value: 1 }],
    },
    {
      name: "process_cpu_seconds_total",
      help: "Processor time.",
      type: "counter",
      samples: whole((user + system) / 1e6),
    },
    { name: "process_resident_memory_bytes", help: "Resident memory.", samples: whole(rss) },
    { name: "process_start_time_seconds", help: "When k8sd started.", samples: whole(started) },
    { name: "process_open_fds", help: "Open files.", samples: whole((await readdir("/proc/self/fd")).length) },
    { name: "nodejs_heap_size_used_bytes", help: "Memory of objects.", samples: whole(heapUsed) },
    {
      name: "k8sd_event_loop_busy_seconds_total",
      help: "Time in which k8sd could not begin other work.",
      type: "counter",
      samples: whole(performance.eventLoopUtilization().active / 1000),
    },
  ];
}

function operationMetrics(journal: Pick<Journal, "summary">): readonly MetricFamily[] {
  const rows = journal.summary().map((row) => ({ ...row, labels: { kind: row.kind, state: row.state } }));
  return [
    {
      name: "k8sd_operations",
      help: "Operations in the journal of this node, which keeps the latest 200.",
      samples: rows.map(({ labels, count }) => ({ labels, value: count })),
    },
    {
      name: "k8sd_operation_finished_timestamp_seconds",
      help: "When the latest operation ended.",
      samples: rows.map(({ labels, finishedAt }) => ({ labels, value: finishedAt && finishedAt / 1000 })),
    },
    {
      name: "k8sd_operation_duration_seconds",
      help: "How long the latest operation took.",
      samples: rows.map(({ labels, elapsedMs }) => ({ labels, value: elapsedMs && elapsedMs / 1000 })),
    },
  ];
}

function meshMetrics({ nodeId, liveness, members }: DaemonMetricsDeps): readonly MetricFamily[] {
  const seen = liveness();
  const names = new Map(members().map(({ id, name }) => [id, name]));
  const peers = [...(seen ?? [])].filter(([id]) => id !== nodeId);
  const each = (value: (peer: Liveness) => number | boolean | undefined) =>
    peers.map(([id, peer]) => ({ labels: { member: names.get(id) ?? id }, value: value(peer) }));
  return [
    {
      name: "k8sd_mesh_running",
      help: "Whether the mesh runs, which it does with two nodes and more.",
      samples: [{ value: seen !== undefined }],
    },
    { name: "k8sd_mesh_peer_up", help: "Whether the node is alive.", samples: each(({ state }) => state === "alive") },
    {
      name: "k8sd_mesh_peer_last_contact_timestamp_seconds",
      help: "When the node last sent a message.",
      samples: each(({ lastContact }) => lastContact && lastContact / 1000),
    },
    {
      name: "k8sd_mesh_peer_round_trip_seconds",
      help: "Time of a message to the node and back.",
      samples: each(({ rttMs }) => (rttMs === undefined ? undefined : rttMs / 1000)),
    },
    {
      name: "k8sd_mesh_peer_clock_skew_seconds",
      help: "The clock of the node minus the one of this node.",
      samples: each(({ skewMs }) => (skewMs === undefined ? undefined : skewMs / 1000)),
    },
  ];
}
