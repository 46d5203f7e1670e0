import type { CertificateStatus, ClusterStatus, DatastoreMember, OperationStatus } from "@k8sd/api-types";
import { auditRow } from "../format/audit.ts";
import { residualTime } from "../format/certificates.ts";
import { datastoreState, mebibytes } from "../format/datastore.ts";
import { wholeSeconds } from "../format/time.ts";
import type { ClusterFacts, Fact, ObservedOperation } from "./facts.ts";
import { featuresOf } from "./features.ts";
import { liveLinks } from "./mesh-links.ts";
import type { Cell, Row, Section, State } from "./view.ts";

const yearMs = 365 * 86_400_000;
const shownOperations = 10;

export function sectionsOf(facts: ClusterFacts): readonly Section[] {
  const sections = [
    nodes(facts),
    datastore(facts),
    features(facts),
    certificates(facts),
    operations(facts),
    versions(facts),
    audit(facts),
  ];
  return sections.flat();
}

const milliseconds = (value: number): string => `${value < 10 ? Math.round(value * 100) / 100 : Math.round(value)} ms`;

type Table = Pick<Section, "id" | "title" | "columns" | "empty">;

/** Tells the age of the rows when there is no newer answer. A machine without a cluster has few facts. */
function section<T>(fact: Fact<T>, table: Table, rows: (value: T) => readonly Row[]): readonly Section[] {
  const { value, at, failure } = fact;
  if (failure?.kind === "no-cluster") return [];
  const found = value === undefined ? [] : rows(value);
  if (failure?.kind === "only-on-control-planes") return [{ ...table, rows: [], empty: "Control planes show this." }];
  if (value === undefined && failure === undefined) return [{ ...table, rows: [], empty: "Waiting for k8sd." }];
  if (failure === undefined) return [{ ...table, rows: found }];
  const observedAt = at === undefined ? {} : { observedAt: new Date(at).toISOString() };
  return [{ ...table, ...observedAt, note: failure.message, rows: found }];
}

type Liveness = NonNullable<NonNullable<ClusterStatus["nodes"]>[number]["liveness"]>;
const livenessStates: Readonly<Record<Liveness, State>> = {
  alive: "ok",
  suspect: "warning",
  dead: "failed",
  left: "failed",
  unknown: "unknown",
};

function nodes(facts: ClusterFacts): readonly Section[] {
  const { status, node } = facts;
  const linksTo = Map.groupBy(liveLinks(facts), ({ to }) => to);
  const all = status.value?.nodes ?? [];
  const others = all.filter(({ name, liveness }) => name === node || liveness === "alive").length - 1;
  const isAlone = all.length === 1;
  const table: Table = {
    id: "nodes",
    title: "Nodes",
    columns: ["Name", "Role", "Address", "State", ...(isAlone ? [] : ["Reached by", "Round trip", "Last contact"])],
    empty: "There are no nodes.",
  };
  const found = section(status, table, (value) => {
    const rows = (value.nodes ?? []).map((each): Row => {
      const { name, role, address, state, liveness, "last-contact": contact } = each;
      const isActive = state === "active";
      const own = linksTo.get(name) ?? [];
      const reached = own.filter(({ problem }) => problem === undefined).length;
      const isSelf = name === node;
      const ownState = isActive && !isSelf && liveness !== undefined ? livenessStates[liveness] : "ok";
      const rowState = ownState === "ok" && reached < own.length ? "warning" : ownState;
      const linkCells = [
        own.length === 0 ? "" : reached === others ? "all" : `${reached} of ${own.length}`,
        roundTrips(own.flatMap((link) => link["round-trip-ms"] ?? [])),
        isSelf || contact === undefined ? "" : wholeSeconds(contact),
      ];
      return {
        state: rowState,
        cells: [
          ...[name, role, address, isSelf ? "this node" : isActive ? (liveness ?? state) : state],
          ...(isAlone ? [] : linkCells),
        ],
        ...(rowState === "ok" ? {} : { command: "sudo k8s mesh" }),
      };
    });
    return rows.toSorted((a, b) => Number(a.state === "ok") - Number(b.state === "ok"));
  });
  const heardAt = status.value?.["heard-at"];
  // A worker knows the nodes from a control plane.
  return heardAt === undefined ? found : found.map((each) => ({ observedAt: heardAt, ...each }));
}

/** From the fastest to the slowest link. */
function roundTrips(times: readonly number[]): string {
  if (times.length === 0) return "";
  const [least, most] = [milliseconds(Math.min(...times)), milliseconds(Math.max(...times))];
  return least === most ? most : `${least.replace(" ms", "")}–${most}`;
}

function datastore({ datastore: fact, snapshots, history, operations: { value: done = [] } }: ClusterFacts) {
  const table: Table = { id: "datastore", title: "Datastore", columns: ["Fact", "Value"], empty: "Nothing is known." };
  return section(fact, table, (report): readonly Row[] => {
    const { engine, version, members, size } = report;
    const row = (title: string, cell: Cell | undefined, more: Omit<Row, "cells"> = {}): readonly Row[] =>
      cell === undefined ? [] : [{ ...more, cells: [title, cell] }];
    const { state, text } = datastoreState(report);
    const written = history.value?.["commit-ms"].at(-1) ?? undefined;
    const saved = latest(snapshots.value?.last, done.find(isSavedSnapshot)?.["finished-at"]);
    const largest = members.toSorted((a, b) => (b.size ?? 0) - (a.size ?? 0))[0];
    return [
      ...row("Engine", version === undefined ? engine : `${engine} (API of etcd ${version})`),
      ...row("State", text, { state }),
      ...members.flatMap((member) => {
        const isAway = member.problem !== undefined;
        return row(`Member ${member.name}`, memberText(member), { state: isAway ? "failed" : "ok" });
      }),
      ...row("Size", sizeCell(largest?.size ?? size, largest?.quota)),
      ...row("Time of a write", written === undefined ? undefined : milliseconds(written)),
      ...row(
        "Last snapshot",
        saved ?? "none is known",
        saved === undefined ? { command: "sudo k8s snapshot save" } : {},
      ),
    ];
  });
}

const isSavedSnapshot = ({ kind, state }: OperationStatus): boolean => kind === "snapshot" && state === "done";

function latest(...times: readonly (string | undefined)[]): string | undefined {
  const last = times.filter((time) => time !== undefined).toSorted((a, b) => Date.parse(b) - Date.parse(a))[0];
  return last && wholeSeconds(last);
}

function memberText({ role, problem, leader, behind = 0 }: DatastoreMember): string {
  if (problem !== undefined) return `does not answer: ${problem}`;
  return [role, ...(leader ? ["leader"] : []), ...(behind === 0 ? [] : [`${behind} changes behind`])].join(", ");
}

function sizeCell(size: number | undefined, quota: number | undefined): Cell | undefined {
  if (size === undefined) return undefined;
  const text = `${mebibytes(size)} MiB`;
  return quota === undefined ? text : { text: `${text} of ${mebibytes(quota)} MiB`, part: Math.min(1, size / quota) };
}

function features({ status }: ClusterFacts) {
  const table: Table = { id: "features", title: "Features", columns: ["Feature", "State"], empty: "Nothing is known." };
  return section(status, table, (value) => {
    return featuresOf(value).map(({ name, enabled, message }): Row => {
      const text = message || (enabled ? "enabled" : "disabled");
      if (enabled) return { state: "ok", cells: [name, text] };
      return { ...(text.startsWith("not ready") ? { state: "warning" } : {}), cells: [name, text] };
    });
  });
}

function certificates({ certificates: fact, now }: ClusterFacts) {
  const table: Table = {
    id: "certificates",
    title: "Certificates",
    columns: ["Certificate", "Remaining", "Expires", "Issuer"],
    empty: "There are no certificates.",
  };
  return section(fact, table, (value) => {
    const authorities = value["certificate-authorities"].map((each) => ({
      ...each,
      "certificate-authority": "itself",
    }));
    const all: readonly CertificateStatus[] = [...value.certificates, ...authorities];
    const sorted = all.toSorted((a, b) => Date.parse(a.expires) - Date.parse(b.expires));
    return sorted.map(({ name, issued, expires, "certificate-authority": issuer }): Row => {
      const rest = Date.parse(expires) - now;
      const lifetime = issued === undefined ? yearMs : Date.parse(expires) - Date.parse(issued);
      const part = Math.min(1, Math.max(0, rest / lifetime));
      const text = rest <= 0 ? "expired" : residualTime(rest);
      return {
        ...(rest <= 0 ? { state: "failed" } : {}),
        cells: [name, { text, part }, expires.slice(0, "2026-08-21".length), issuer],
      };
    });
  });
}

const operationStates: Readonly<Record<OperationStatus["state"], State | undefined>> = {
  running: undefined,
  undoing: undefined,
  done: "ok",
  failed: "warning",
  cancelled: "ok",
};

function operations({ operations: fact }: ClusterFacts) {
  const table: Table = {
    id: "operations",
    title: "Operations",
    columns: ["Operation", "State", "Started", "Finished", "Error"],
    empty: "There are no operations.",
  };
  return section(fact, table, (value) =>
    value.slice(0, shownOperations).map((operation): Row => {
      const { id, kind, "started-at": started, "finished-at": finished, error = "" } = operation;
      const state = operationStates[operation.state];
      const times = [wholeSeconds(started), finished === undefined ? "" : wholeSeconds(finished)];
      return {
        ...(state === undefined ? {} : { state }),
        cells: [kind, progressCell(operation), ...times, error],
        ...(state === "ok" ? {} : { command: `sudo k8s operations follow ${id}` }),
      };
    }),
  );
}

function progressCell({ state, step }: ObservedOperation): Cell {
  if (step === undefined) return state === "running" || state === "undoing" ? { text: state, part: 0 } : state;
  const text = `${state === "undoing" ? "undoing " : ""}step ${step.step} of ${step.of}: ${step.title}`;
  const isDone = step.state === "done";
  return { text, part: (step.step - (isDone ? 0 : 1)) / step.of };
}

function versions({ versions: fact, upgrade }: ClusterFacts) {
  const table: Table = {
    id: "versions",
    title: "Versions",
    columns: ["Node", "k8sd", "Kubernetes", "Upgrade"],
    empty: "Nothing is known.",
  };
  const turns = new Map(
    upgrade.value?.phase === "running" || upgrade.value?.phase === "paused"
      ? upgrade.value.nodes.map(({ name, state }) => [name, state])
      : [],
  );
  return section(fact, turns.size > 0 ? table : { ...table, columns: table.columns.slice(0, 3) }, (value) =>
    value.nodes.map(({ name, k8sd = "unknown", kubernetes = "none" }) => ({
      cells: [name, k8sd, kubernetes, ...(turns.size > 0 ? [turns.get(name) ?? ""] : [])],
    })),
  );
}

function audit({ audit: fact, mesh }: ClusterFacts) {
  const names = new Map(mesh.value?.peers.map(({ id, name }) => [`node ${id}`, `node ${name}`]));
  const table: Table = {
    id: "audit",
    title: "Audit log",
    columns: ["Time", "Actor", "Action", "Outcome", "Details"],
    empty: "There are no entries.",
  };
  return section(fact, table, (entries) =>
    entries.map((entry) => ({ cells: auditRow({ ...entry, actor: names.get(entry.actor) ?? entry.actor }) })),
  );
}
