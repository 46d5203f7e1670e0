import { setTimeout as sleep } from "node:timers/promises";
import type { OperationStatus } from "@k8sd/api-types";
import { type Client, deadline } from "../client/client.ts";
import { explainUnreachable, QueryError, UnreachableError } from "../client/errors.ts";
import { messageOf } from "../terminal/cli-error.ts";
import type { ClusterFacts, Fact, Failure, ObservedOperation } from "./facts.ts";

/** Longer than any answer of a working k8sd. */
const answerNs = 10e9;
/** k8sd observes the cluster for 1.5 s at most. */
const waitMs = 2_000;
const retryMs = 4_000;
const auditEntries = 20;

/** Asks k8sd again and again, and keeps the last answers. */
export interface Gatherer {
  /** Never waits long: a slow answer is in a later result. */
  gather(): Promise<ClusterFacts>;
}

interface Question<T> {
  fact(): Fact<T>;
  /** Asks when the answer is due. Resolves with the answer, and never rejects. */
  refresh(): Promise<void>;
}

export interface GathererDeps {
  readonly hostname: () => string;
  readonly now: () => number;
}

/** @param client without patience for a k8sd that does not run */
export function createGatherer(client: Pick<Client, "call">, { hostname, now }: GathererDeps): Gatherer {
  const inTime = () => ({ signal: deadline(answerNs) });

  function question<T>(everyMs: number, ask: () => Promise<T>): Question<T> {
    let fact: Fact<T> = {};
    let dueAt = 0;
    let running: Promise<void> | undefined;
    const answer = async () => {
      dueAt = performance.now() + everyMs;
      try {
        fact = { value: await ask(), at: now() };
      } catch (error) {
        fact = { ...fact, failure: failureOf(error) };
        dueAt = Math.min(dueAt, performance.now() + retryMs);
      }
      running = undefined;
    };
    return {
      fact: () => fact,
      refresh: () => {
        if (running === undefined && performance.now() >= dueAt) running = answer();
        return running ?? Promise.resolve();
      },
    };
  }

  async function operations(): Promise<readonly ObservedOperation[]> {
    const listed = await client.call("listOperations", inTime());
    return Promise.all(listed.operations.map(withStep));
  }

  async function withStep(operation: OperationStatus): Promise<ObservedOperation> {
    if (operation.state !== "running" && operation.state !== "undoing") return operation;
    const { events } = await client.call("getOperation", { ...inTime(), id: operation.id });
    const step = events.at(-1);
    return step === undefined ? operation : { ...operation, step };
  }

  const node = question(60_000, () => client.call("localNode", inTime()));
  const status = question(2_000, async () => (await client.call("nodeView", inTime()).catch(explained)).status);
  // k8sd connects to unreachable nodes for this answer.
  const mesh = question(5_000, () => client.call("meshStatus", inTime()));
  const links = question(10_000, () => client.call("meshLinks", inTime()));
  const datastore = question(5_000, () => client.call("datastoreStatus", inTime()));
  const snapshots = question(15_000, () => client.call("snapshotSchedule", inTime()));
  const certificates = question(30_000, () => client.call("certificatesStatus", inTime()));
  const running = question(2_000, operations);
  const versions = question(60_000, () => client.call("nodeVersions", inTime()));
  const upgrade = question(5_000, () => client.call("upgradeStatus", inTime()));
  const audit = question(5_000, async () => {
    return (await client.call("audit", { ...inTime(), body: { limit: auditEntries } })).entries;
  });
  const history = question(30_000, () => client.call("nodeHistory", inTime()));
  const all = [
    ...[node, status, mesh, links, datastore, snapshots, certificates],
    ...[running, versions, upgrade, audit, history],
  ];

  return {
    async gather() {
      const stop = new AbortController();
      const slow = sleep(waitMs, undefined, { signal: stop.signal }).catch(() => {
        // All answers have come.
      });
      await Promise.race([Promise.all(all.map((each) => each.refresh())), slow]);
      stop.abort();
      return {
        now: now(),
        node: node.fact().value?.status.name ?? hostname(),
        status: status.fact(),
        mesh: mesh.fact(),
        links: links.fact(),
        datastore: datastore.fact(),
        snapshots: snapshots.fact(),
        certificates: certificates.fact(),
        operations: running.fact(),
        versions: versions.fact(),
        upgrade: upgrade.fact(),
        audit: audit.fact(),
        history: history.fact(),
      };
    },
  };
}

async function explained(error: unknown): Promise<never> {
  const why = await explainUnreachable(error);
  throw why === undefined ? error : new Error(why);
}

function failureOf(error: unknown): Failure {
  const cause = error instanceof QueryError ? error.cause : error;
  const message = messageOf(cause);
  if (cause instanceof UnreachableError) return { kind: "unreachable", message };
  const code = error instanceof QueryError ? error.code : undefined;
  // k8sd has this code also while the datastore is away.
  if (code === 503 && /not yet initialized|not part of a cluster/.test(message)) return { kind: "no-cluster", message };
  if (message === "this action is restricted on workers") return { kind: "only-on-control-planes", message };
  return { kind: "other", message };
}
