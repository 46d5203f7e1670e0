import type { DatastoreMember, DatastoreReport } from "@k8sd/api-types";
import { type MetricFamily, type MetricSample, prometheusText } from "@k8sd/lib/prometheus.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { etcdMetrics } from "../../core/datastore/etcd/metrics.ts";
import { datastoreOptions } from "../../core/node/connections.ts";
import { datastoreReport, type ReportDeps } from "./report.ts";

type Value = MetricSample["value"];

const answerMs = 3_000;

/** Prometheus metrics of any datastore from its report, with the metrics of this node's etcd. */
export async function datastoreMetrics(deps: ReportDeps, signal: AbortSignal): Promise<string> {
  const { spec } = deps.member().node;
  const [report, own] = await Promise.all([
    datastoreReport(deps, signal),
    spec.datastore.engine === "etcd" ? ownMetrics().catch(() => "") : "",
  ]);
  signal.throwIfAborted();
  return `${metricsText(report)}${own === "" ? "" : `${own}\n`}`;

  async function ownMetrics(): Promise<string> {
    const { endpoints, tls = {} } = await datastoreOptions(spec);
    return etcdMetrics(endpoints[0] ?? "", tls, withDeadline(signal, answerMs));
  }
}

export function metricsText(report: DatastoreReport): string {
  const { engine, members } = report;
  const whole = (value: Value) => [{ labels: { engine }, value }];
  const each = (value: (member: DatastoreMember) => Value) =>
    members.map((member) => ({ labels: { member: member.name }, value: value(member) }));
  const families: readonly MetricFamily[] = [
    {
      name: "up",
      help: "Whether the datastore answers this node.",
      samples: whole(report.problem === undefined),
    },
    { name: "revision", help: "The newest revision.", samples: whole(report.revision) },
    {
      name: "moving",
      help: "Whether a migration to another engine is under way.",
      samples: whole(report.migration !== undefined),
    },
    {
      name: "members",
      help: "Members by their role.",
      samples: (["voter", "learner"] as const).map((role) => ({
        labels: { role },
        value: members.filter((member) => member.role === role).length,
      })),
    },
    {
      name: "member_up",
      help: "Whether the member answers this node.",
      samples: each(({ problem }) => problem === undefined),
    },
    { name: "member_leader", help: "Whether the member leads.", samples: each(({ leader }) => leader) },
    {
      name: "member_behind_changes",
      help: "Changes that the cluster has and the member has not applied.",
      samples: each(({ behind }) => behind),
    },
    { name: "member_size_bytes", help: "Size of the member's file.", samples: each(({ size }) => size) },
    {
      name: "member_size_in_use_bytes",
      help: "What of it holds data.",
      samples: each((member) => member["size-in-use"]),
    },
    { name: "member_quota_bytes", help: "How large it may grow.", samples: each(({ quota }) => quota) },
    {
      name: "member_alarm",
      help: "Alarms that the member raised and nobody disarmed.",
      samples: members.flatMap(({ name, alarms = [] }) =>
        ["NOSPACE", "CORRUPT"].map((alarm) => ({ labels: { member: name, alarm }, value: alarms.includes(alarm) })),
      ),
    },
    {
      name: "member_last_defragmentation_timestamp_seconds",
      help: "When k8sd last had the member's file written anew.",
      samples: each((member) => {
        const at = member["last-defragmented"];
        return at === undefined ? undefined : Date.parse(at) / 1000;
      }),
    },
  ];
  return prometheusText(families.map((family) => ({ ...family, name: `k8sd_datastore_${family.name}` })));
}
