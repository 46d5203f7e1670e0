import type { DatastoreMember, DatastoreReport, OperationEvent, SealKeyState } from "@k8sd/api-types";
import { readRevision, undefinedIfForbidden } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { createMemberCalls } from "../../core/datastore/etcd/member-calls.ts";
import { memberStates } from "../../core/datastore/etcd/member-status.ts";
import { datastoreOptions } from "../../core/node/connections.ts";
import { engineName } from "../../core/node/datastore-spec.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { Self } from "../../core/node/record.ts";
import type { Journal } from "../../core/node-db/journal.ts";
import type { Runner } from "../../core/operations/runner.ts";
import { type Defragmented, readDefragmented } from "./last-defragmentation.ts";

export interface ReportDeps {
  readonly member: () => Self;
  readonly datastore: () => Promise<Datastore>;
  readonly journal: Pick<Journal, "unfinished">;
  readonly runner: Pick<Runner, "events">;
  readonly sealKey: { readonly state: (signal: AbortSignal) => Promise<SealKeyState | undefined> };
}

/** A healthy datastore answers within milliseconds. */
const answerMs = 3_000;

/** Reports the cluster's datastore and its health. */
export async function datastoreReport(deps: ReportDeps, signal: AbortSignal): Promise<DatastoreReport> {
  const { spec, config } = deps.member().node;
  const { datastore } = spec;
  const engine = engineName({ spec, config });
  const endpoints = datastore.engine === "postgres" ? [datastore.server] : datastore.endpoints;
  const migration = migrationUnderWay(deps)?.at(-1);
  const known = { engine, endpoints: [...endpoints], ...(migration === undefined ? {} : { migration }) };
  try {
    const store = await deps.datastore();
    const call = { signal, timeoutMs: answerMs };
    const soon = withDeadline(signal, answerMs);
    const [status, members, sealKey] = await Promise.all([
      undefinedIfForbidden(store.status(call)),
      engine === "external"
        ? undefinedIfForbidden(store.memberList(call)).then((list) => membersOf(list ?? []))
        : managedMembers(spec, store, signal),
      // Unknown without a quorum.
      deps.sealKey.state(soon).catch(() => undefined),
    ]);
    return {
      ...known,
      ...(sealKey === undefined ? {} : { "seal-key": sealKey }),
      ...(status === undefined
        ? { revision: await readRevision(store, soon) }
        : {
            version: status.version,
            revision: status.revision,
            size: status.dbSize,
            "size-in-use": status.dbSizeInUse,
          }),
      alarms: [...(status?.errors ?? [])],
      members: [...members],
    };
  } catch (error) {
    signal.throwIfAborted();
    const problem = moving(deps)?.message ?? errorText(error);
    return { ...known, problem, alarms: [], members: [] };
  }
}

const membersOf = (members: readonly ListedMember[]): DatastoreMember[] =>
  members.map(({ name, clientUrls, isLearner }) => ({
    name,
    address: clientUrls.join(","),
    role: isLearner ? "learner" : "voter",
  }));

async function managedMembers(spec: NodeSpec, store: Datastore, signal: AbortSignal): Promise<DatastoreMember[]> {
  const calls = createMemberCalls(await datastoreOptions(spec));
  try {
    const [states, defragmented] = await Promise.all([
      memberStates(calls, answerMs, signal),
      readDefragmented(store, withDeadline(signal, answerMs)).catch((): Defragmented => ({})),
    ]);
    return states.flatMap(({ member, inUse, leads, alarms, ...state }) => {
      const at = defragmented[member.name];
      return membersOf([member]).map((known) => ({
        ...known,
        ...state,
        alarms: [...alarms],
        ...(leads === undefined ? {} : { leader: leads }),
        ...(inUse === undefined ? {} : { "size-in-use": inUse }),
        ...(at === undefined ? {} : { "last-defragmented": new Date(at).toISOString() }),
      }));
    });
  } finally {
    calls.close();
  }
}

/** Describes a running migration for the node's status. */
export function moving(deps: Pick<ReportDeps, "journal" | "runner">): Notice | undefined {
  const events = migrationUnderWay(deps);
  if (events === undefined) return undefined;
  const last = events.at(-1);
  const failure = events.findLast(({ state }) => state === "failed");
  const stands = failure !== undefined && last?.step === failure.step && ["failed", "started"].includes(last.state);
  if (!stands) return { reason: "Moving", message: "a migration is running; the datastore answers again in a moment" };
  const { title, note = "its reason is in the log" } = failure;
  return {
    reason: "Standing",
    message: `a migration cannot continue at "${title}": ${note}. Solve the problem; k8sd retries until it works`,
  };
}

/** Events of a running migration on this node, with only the last progress of each step. */
export function migrationUnderWay({ journal, runner }: Pick<ReportDeps, "journal" | "runner">) {
  const operation = journal.unfinished().find(({ kind }) => kind === "migrate");
  return operation === undefined ? undefined : brief(runner.events(operation.id));
}

export function brief(events: readonly OperationEvent[]): readonly OperationEvent[] {
  return events.filter(({ state }, index) => state !== "progress" || index === events.length - 1);
}
