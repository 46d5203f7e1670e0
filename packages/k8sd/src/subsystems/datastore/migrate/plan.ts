import type { NodeSpec } from "../../../core/components/component.ts";
import { datastoreService, type LocalNode } from "../../../core/node/record.ts";
import { type Bare, type Json, operationType, type Plan } from "../../../core/operations/plan.ts";
import type { EtcdAccess } from "../../../core/pki/supplied.ts";

/** Datastores that keep their data on the cluster's nodes. */
export type ManagedEngine = "sqlite" | "etcd";
/** Datastores that a program on each control plane serves. */
export type MovableEngine = ManagedEngine | "postgres";

export interface MigrateInput {
  readonly nodeId: string;
  readonly clusterId: string;
  /** The node with the old and with the new datastore. */
  readonly before: LocalNode;
  readonly after: LocalNode;
  /** Free ports on loopback for a datastore that kube-apiserver must not reach. */
  readonly ports: { readonly source: number; readonly target: number };
}

export type MigrateStep =
  | Bare<"set-up-target">
  | Bare<"start-elections">
  | Bare<"copy-data">
  | Bare<"pause-writes">
  | Bare<"finish-copy">
  | Bare<"stop-engines">
  | Bare<"try-engine">
  | Bare<"commit-engine">
  | Bare<"keep-access">
  | Bare<"start-engine">
  | Bare<"switch-clients">
  | Bare<"resume-member">
  | Bare<"await-api-server">
  | Bare<"remove-source">;

/** Access to the target: the URL of a database, or the certificates for an external etcd. */
export type MigrateSecret = string | EtcdAccess;

export const migrateOperation = operationType<MigrateStep, MigrateInput, MigrateSecret | undefined>("migrate");

/**
 * Moves the data of a cluster with one control plane to another datastore. Both serve the same address one after the
 * other, so that their clients need no restart.
 *
 * `commit-engine` is the point of no return, before the new datastore accepts writes. Until then only the copy has
 * written to it, and everything can be undone. After that the old datastore accepts no writes, and the steps are
 * retried until they succeed. So the two never accept writes at the same time, and no write is lost. A test start
 * without clients finds problems before that point.
 */
export function planMigrate(
  input: MigrateInput,
  result: Json,
  requestId: string,
): Plan<MigrateStep, MigrateInput, MigrateSecret | undefined> {
  const { before, after } = input;
  const [from, to] = [before, after].map(({ spec }) => nameOf(spec));
  const engines = [before, after].map(({ spec }) => spec.datastore.engine);
  const out = movesOut(input);
  const apart = out || movesIn(input);
  const steps: MigrateStep[] = [
    bare("set-up-target", out ? `Claim ${to} for this cluster` : `Start an empty ${to} beside ${from}`),
    // A second control plane can join as soon as the new datastore serves.
    ...(before.kubernetes && before.spec.skipsElections ? [bare("start-elections", "Switch leader elections on")] : []),
    bare("copy-data", "Copy the data while the cluster runs"),
    bare("pause-writes", "Pause writes"),
    bare("finish-copy", "Copy the last changes and verify all data"),
    bare("stop-engines", `Stop ${datastoreService(before.spec) ?? datastoreService(after.spec)}`),
    ...(out ? [] : [bare("try-engine", `Try ${datastoreService(after.spec)} without clients`)]),
    bare("commit-engine", `Switch to ${to}`),
    ...(apart || engines.includes("postgres") ? [bare("keep-access", "Store the access to the datastore")] : []),
    ...(out ? [] : [bare("start-engine", `Start ${datastoreService(after.spec)} in its place`)]),
    ...(apart ? [bare("switch-clients", before.kubernetes ? `Start kube-apiserver on ${to}` : `Open ${to}`)] : []),
    bare("resume-member", "Resume"),
    ...(before.kubernetes && !apart ? [bare("await-api-server", "Wait for kube-apiserver")] : []),
    bare("remove-source", removal(before.spec)),
  ];
  return {
    operation: migrateOperation,
    requestId,
    input,
    steps,
    commit: steps.findIndex(({ kind }) => kind === "commit-engine"),
    result,
  };
}

const bare = <K extends MigrateStep["kind"]>(kind: K, title: string): Bare<K> => ({ kind, title, args: null });

function nameOf(spec: NodeSpec): string {
  const { engine } = spec.datastore;
  if (engine === "postgres") return "PostgreSQL";
  return engine === "external" ? "the external etcd" : (datastoreService(spec) ?? "");
}

function removal(spec: NodeSpec): string {
  const { engine } = spec.datastore;
  if (engine === "postgres") return "Leave the database to its owner";
  return engine === "external" ? "Leave the external etcd to its owner" : `Remove ${nameOf(spec)} and its data`;
}

/** True for a migration to or from an external etcd. kube-apiserver has to restart with another address. */
export const movesOut = ({ after }: Pick<MigrateInput, "after">): boolean => after.spec.datastore.engine === "external";
export const movesIn = ({ before }: Pick<MigrateInput, "before">): boolean =>
  before.spec.datastore.engine === "external";
