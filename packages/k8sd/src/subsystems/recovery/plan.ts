import type { DatastoreCopy } from "@k8sd/api-types";
import type { NodeSpec } from "../../core/components/component.ts";
import type { RecoveryRecord } from "../../core/ledger/records.ts";
import { type EtcdSpec, etcdSpec, peerUrl } from "../../core/node/datastore-spec.ts";
import { type LocalNode, serviceStages } from "../../core/node/record.ts";
import { type Bare, type Json, operationType, type Plan, type Step } from "../../core/operations/plan.ts";

export interface RecoverInput {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly before: LocalNode;
  readonly after: LocalNode;
  readonly epoch: number;
  readonly recovery: RecoveryRecord;
  /** Directory for the node's current data. */
  readonly backup: string;
}

interface ServicesStep<K extends string> extends Step {
  readonly kind: K;
  readonly args: { readonly services: readonly string[] };
}

/** Shared by recoveries, rejoins and restores. */
export type ServicesSteps = ServicesStep<"stop-services"> | ServicesStep<"start-services"> | Bare<"resume-member">;

export type RecoverStep =
  | ServicesSteps
  | Bare<"copy-data">
  | Bare<"replay-log">
  | Bare<"rebuild-data">
  | Bare<"begin-epoch">
  | Bare<"put-in-place">
  | Bare<"start-datastore">
  | Bare<"record-epoch">;

/** Services that use the datastore, in start order. Services that only run Pods continue. */
export function datastoreUsers(input: LocalNode): readonly string[] {
  const users = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];
  return serviceStages(input)
    .flat()
    .filter((name) => users.includes(name));
}

/** No step on a node without Kubernetes. */
export function startServices(users: readonly string[]): readonly ServicesStep<"start-services">[] {
  if (users.length === 0) return [];
  return [{ kind: "start-services", title: `Start ${users.join(", ")}`, args: { services: users } }];
}

export const recoverOperation = operationType<RecoverStep, RecoverInput>("recover");

/**
 * Begins a new epoch of the cluster with this control plane's copy of the data. Until then the steps use another copy
 * and can be undone. After that the old data is a backup, and the next start continues the operation.
 */
export function planRecover(
  input: RecoverInput,
  result: Json,
  requestId: string,
): Plan<RecoverStep, RecoverInput, undefined> {
  const users = datastoreUsers(input.before);
  const steps: RecoverStep[] = [
    { kind: "stop-services", title: "Stop the datastore", args: { services: ["etcd", ...users] } },
    { kind: "copy-data", title: "Copy the data", args: null },
    { kind: "replay-log", title: "Replay the log of the copy", args: null },
    { kind: "rebuild-data", title: "Create a single-member cluster from the copy", args: null },
    { kind: "begin-epoch", title: `Begin epoch ${input.epoch}`, args: null },
    { kind: "put-in-place", title: "Replace the data and keep a backup", args: null },
    { kind: "start-datastore", title: "Start etcd", args: null },
    { kind: "record-epoch", title: "Record the epoch", args: null },
    ...startServices(users),
    { kind: "resume-member", title: "Resume", args: null },
  ];
  return {
    operation: recoverOperation,
    requestId,
    input,
    steps,
    commit: steps.findIndex(({ kind }) => kind === "begin-epoch"),
    result,
  };
}

export interface RejoinInput {
  readonly nodeId: string;
  readonly clusterId: string;
  /** The node with the cluster's epoch and the etcd members that add it. */
  readonly after: LocalNode;
  readonly backup: string;
}

export type RejoinStep = ServicesSteps | Bare<"yield"> | Bare<"set-aside"> | Bare<"join-datastore">;

export const rejoinOperation = operationType<RejoinStep, RejoinInput>("rejoin");

/** The node receives all of the data again. */
export const rejoinMs = 3_600_000;

/** The datastore of a node that joins the etcd of these control planes. */
export function joiningDatastore(
  spec: NodeSpec,
  others: readonly Pick<DatastoreCopy, "name" | "addresses">[],
): EtcdSpec {
  const datastore = etcdSpec(spec);
  const peers = [...others, spec].map(({ name, addresses: [address = ""] }) => [
    name,
    peerUrl(address, datastore.peerPort),
  ]);
  return { ...datastore, initialCluster: { state: "existing", peers: Object.fromEntries(peers) } };
}

/**
 * Replaces a control plane's data, which is damaged or from before a recovery. The first step is the point of no return, because
 * such data must not be served again.
 * @param title of the first step
 */
export function planRejoin(
  input: RejoinInput,
  title: string,
  requestId: string,
): Plan<RejoinStep, RejoinInput, undefined> {
  const users = datastoreUsers(input.after);
  const steps: RejoinStep[] = [
    { kind: "yield", title, args: null },
    { kind: "stop-services", title: "Stop the datastore", args: { services: ["etcd", ...users] } },
    { kind: "set-aside", title: "Move the old data to a backup", args: null },
    { kind: "join-datastore", title: "Join the datastore", args: null },
    ...startServices(users),
    { kind: "resume-member", title: "Resume", args: null },
  ];
  return { operation: rejoinOperation, requestId, input, steps, commit: 0, result: {} };
}
