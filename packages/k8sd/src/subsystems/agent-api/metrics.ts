import { readdir, readFile } from "node:fs/promises";
import { type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import type { Phase } from "./phase.ts";

/** Upper bounds in seconds. */
const buckets = [
  ...[0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  ...[50, 100, 150, 200, 250, 300, 350, 400, 450, 500, 550, 600],
];

interface Histogram {
  readonly counts: number[];
  sum: number;
  count: number;
}

export interface Observation {
  readonly method: string;
  readonly path: string;
  /** Name of the gRPC method; undefined for REST. */
  readonly grpc?: string | undefined;
  /** gRPC's code; 0 = success. */
  readonly code: number;
  readonly seconds: number;
}

export interface ClusterFacts {
  readonly clusterType: string;
  readonly version: string;
  readonly phase: Phase;
  /** Milliseconds since the Unix epoch; undefined without an installation. */
  readonly installedAt: number | undefined;
}

/** gRPC's names of its codes. */
const codeNames = [
  ...["OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound", "AlreadyExists"],
  ...["PermissionDenied", "ResourceExhausted", "FailedPrecondition", "Aborted", "OutOfRange", "Unimplemented"],
  ...["Internal", "Unavailable", "DataLoss", "Unauthenticated"],
];

export interface AgentMetrics extends Disposable {
  observe(observation: Observation): void;
  text(cluster: ClusterFacts): Promise<string>;
}

/** Counts the requests of the agent API, and describes the process, in the text format of Prometheus. */
export function createAgentMetrics(): AgentMetrics {
  const requests = new Map<string, Histogram>();
  const calls = new Map<string, Histogram>();
  const collections = { count: 0, sum: 0 };
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries() as readonly PerformanceEntry[]) {
      collections.count += 1;
      collections.sum += duration / 1000;
    }
  });
  observer.observe({ entryTypes: ["gc"] });

  function add(to: Map<string, Histogram>, labels: string, seconds: number): void {
    const histogram = to.get(labels) ?? { counts: buckets.map(() => 0), sum: 0, count: 0 };
    to.set(labels, histogram);
    histogram.sum += seconds;
    histogram.count += 1;
    for (const [index, bound] of buckets.entries()) {
      if (seconds <= bound) histogram.counts[index] = (histogram.counts[index] ?? 0) + 1;
    }
  }

  return {
    observe: ({ method, path, grpc, code, seconds }) => {
      const outcome = code === 0 ? "success" : "failed";
      add(requests, labelsOf({ code: outcome, method, path }), seconds);
      if (grpc === undefined) return;
      const service = { grpc_method: grpc, grpc_service: "agent.v1alpha1.AgentAPI", grpc_type: "unary" };
      add(calls, labelsOf({ grpc_code: codeNames[code] ?? "Unknown", ...service }), seconds);
    },
    text: async (cluster) => {
      const common = labelsOf({ cluster_type: cluster.clusterType, version: cluster.version });
      const parts = [
        ...(await processMetrics()),
        metric("nodejs_gc_duration_seconds", "summary", "Time that the garbage collector took.", [
          ["_sum", "", collections.sum],
          ["_count", "", collections.count],
        ]),
        histogramText("http_request_request_frequency", "Duration of requests.", requests, common),
        ...grpcMetrics(calls),
        ...clusterMetrics(cluster),
      ];
      return parts.join("");
    },
    [Symbol.dispose]: () => observer.disconnect(),
  };
}

type Sample = readonly [suffix: string, labels: string, value: number];

function metric(name: string, type: string, help: string, samples: readonly Sample[]): string {
  const lines = samples.map(
    ([suffix, labels, value]) => `${name}${suffix}${labels === "" ? "" : `{${labels}}`} ${value}\n`,
  );
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

function labelsOf(labels: Readonly<Record<string, string>>): string {
  const escaped = (value: string) => value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(value)}"`)
    .join(",");
}

function histogramText(name: string, help: string, all: ReadonlyMap<string, Histogram>, common = ""): string {
  const samples = [...all].flatMap(([own, { counts, sum, count }]): readonly Sample[] => {
    const labels = common === "" ? own : `${common},${own}`;
    return [
      ...counts.map((value, index): Sample => ["_bucket", `${labels},le="${buckets[index]}"`, value]),
      ["_bucket", `${labels},le="+Inf"`, count],
      ["_sum", labels, sum],
      ["_count", labels, count],
    ];
  });
  return metric(name, "histogram", help, samples);
}

/** A unary call receives and sends one message each, and a failed call sends none. */
function grpcMetrics(calls: ReadonlyMap<string, Histogram>): readonly string[] {
  const byMethod = new Map<string, { calls: number; answers: number }>();
  for (const [labels, { count }] of calls) {
    const [code = "", ...method] = labels.split(",");
    const before = byMethod.get(method.join(",")) ?? { calls: 0, answers: 0 };
    const answers = before.answers + (code === 'grpc_code="OK"' ? count : 0);
    byMethod.set(method.join(","), { calls: before.calls + count, answers });
  }
  const each = (of: "calls" | "answers") => [...byMethod].map(([labels, found]): Sample => ["", labels, found[of]]);
  const handled = [...calls].map(([labels, { count }]): Sample => ["", labels, count]);
  return [
    metric("grpc_server_started_total", "counter", "Calls that were started.", each("calls")),
    metric("grpc_server_handled_total", "counter", "Calls that were answered, by their code.", handled),
    metric("grpc_server_msg_received_total", "counter", "Messages that were received.", each("calls")),
    metric("grpc_server_msg_sent_total", "counter", "Messages that were sent.", each("answers")),
    histogramText("grpc_server_handling_seconds", "Duration of calls.", calls),
  ];
}

function clusterMetrics({ phase, installedAt }: ClusterFacts): readonly string[] {
  const labels = labelsOf({ action: "install", status: phase });
  const at = "cluster_installation_timestamp_seconds";
  return [
    metric("cluster_installation_status", "gauge", "1: the node has a cluster.", [
      ["", labels, installedAt === undefined ? 0 : 1],
    ]),
    installedAt === undefined
      ? ""
      : metric(at, "gauge", "When the cluster was installed.", [["", "", installedAt / 1000]]),
  ];
}

const prefix = "war_machine_agent_process";

/** The kernel's figures of this process. */
async function processMetrics(): Promise<readonly string[]> {
  const [status, limits, files] = await Promise.all([
    readFile("/proc/self/status", "utf8"),
    readFile("/proc/self/limits", "utf8"),
    readdir("/proc/self/fd"),
  ]);
  const ofStatus = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(status)?.[1] ?? 0);
  const limit = (name: string) => {
    const text = new RegExp(`^${name}\\s+(\\S+)`, "m").exec(limits)?.[1];
    // Prometheus' own clients write an unlimited value so.
    return text === undefined || text === "unlimited" ? -1 : Number(text);
  };
  const { user, system } = process.cpuUsage();
  const { heapUsed, heapTotal, external } = process.memoryUsage();
  const gauge = (name: string, help: string, value: number) => metric(name, "gauge", help, [["", "", value]]);
  const startedAt = performance.timeOrigin / 1000;
  return [
    gauge(`${prefix}_resident_memory_bytes`, "Resident memory.", ofStatus("VmRSS") * 1024),
    gauge(`${prefix}_virtual_memory_bytes`, "Virtual memory.", ofStatus("VmSize") * 1024),
    gauge(`${prefix}_virtual_memory_max_bytes`, "Limit of virtual memory.", limit("Max address space")),
    metric(`${prefix}_cpu_seconds_total`, "counter", "Processor time.", [["", "", (user + system) / 1e6]]),
    gauge(`${prefix}_open_fds`, "Open files.", files.length),
    gauge(`${prefix}_max_fds`, "Limit of open files.", limit("Max open files")),
    gauge(`${prefix}_start_time_seconds`, "When the process started.", startedAt),
    gauge("nodejs_threads", "Threads of the process.", ofStatus("Threads")),
    gauge("nodejs_heap_used_bytes", "Memory of objects.", heapUsed),
    gauge("nodejs_heap_total_bytes", "Memory for objects.", heapTotal),
    gauge("nodejs_external_memory_bytes", "Memory of buffers.", external),
    metric("nodejs_version_info", "gauge", "Version of Node.js.", [["", labelsOf({ version: process.version }), 1]]),
  ];
}
