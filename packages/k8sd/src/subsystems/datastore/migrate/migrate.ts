import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import type { DatastoreReport, MigrateResponse, PrepareResponse } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { datastoreKind } from "../../../core/components/datastore-kind.ts";
import type { Host } from "../../../core/host/host.ts";
import { conflictsError } from "../../../core/host/preflight.ts";
import type { LocalNode, Self } from "../../../core/node/record.ts";
import type { Journal } from "../../../core/node-db/journal.ts";
import { deferredRun } from "../../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../../core/operations/runner.ts";
import { datastoreMetrics } from "../metrics.ts";
import { brief, datastoreReport, migrationUnderWay, moving, type ReportDeps } from "../report.ts";
import { type Destination, destinationOf, type MigrationTarget } from "./destination.ts";
import { withEngine, withExternalEtcd } from "./engines.ts";
import { planMigrate } from "./plan.ts";
import { problemsOf } from "./preconditions.ts";

export interface MigrationDeps {
  readonly host: Host;
  /** This node's membership; throws before a bootstrap or join. */
  readonly member: () => Self;
  readonly datastore: () => Promise<Datastore>;
  readonly runner: Pick<Runner, "find" | "start" | "events">;
  readonly journal: Pick<Journal, "unfinished">;
  readonly sealKey: ReportDeps["sealKey"];
}

export interface MigrateOrder extends MigrationTarget {
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

export interface PrepareOrder {
  /** ID of the attempt to join. */
  readonly attempt: string;
  /** False when the cluster already supports several control planes. */
  readonly needed: boolean;
}

/** Limits restarts of the migration for one attempt to join. */
const maxStarts = 3;
/** Gigabytes take minutes. */
const maxMigrateMs = 3_600_000;

export type Migration = ReturnType<typeof createMigration>;

/** Moves the cluster's data from one datastore to another. */
export function createMigration(deps: MigrationDeps) {
  async function begin({ timeoutMs, ...target }: MigrateOrder, requestId: string): Promise<OperationRun> {
    const { to } = target;
    const destination = destinationOf(target, new Date());
    const limit = Math.min(timeoutMs === 0 ? maxMigrateMs : timeoutMs, maxMigrateMs);
    const { id: nodeId, clusterId, node: before } = deps.member();
    const from = datastoreKind(before.spec.datastore);
    refuseMove(before.spec.datastore.engine, destination);
    const { url, etcd } = destination;
    const after = afterMove(before, destination);
    const problems = await problemsOf({ before, after, url, etcd }, { ...deps, nodeId }, AbortSignal.timeout(limit));
    if (problems.length > 0) throw conflictsError(`migrate the datastore to ${to}`, problems);
    const [sourcePort, targetPort] = await freePorts(before.spec.loopback);
    const ports = { source: sourcePort, target: targetPort };
    const input = { nodeId, clusterId, before, after, ports };
    const result: MigrateResponse = { from, to };
    const secret = etcd === undefined ? url : etcd.access;
    const options = { timeoutMs: limit, ...(secret === undefined ? {} : { secret }) };
    return deps.runner.start(planMigrate(input, { ...result }, requestId), options);
  }

  /**
   * Moves the cluster to etcd for a second control plane. Called again with the same attempt until the result is ready.
   */
  async function prepareForSecondControlPlane({ attempt, needed }: PrepareOrder): Promise<PrepareResponse> {
    const requestIds = Array.from({ length: maxStarts }, (_, index) => `room-for-${attempt}-${index}`);
    const known = requestIds.map((id) => deps.runner.find(id)).filter((run) => run !== undefined);
    const last = known.at(-1);
    const requestId = requestIds[known.length];
    if (last !== undefined) {
      const interrupted = await last.result.then(() => false, isInterrupted);
      // The joining node needs the reason of a failure, but not of a restart of k8sd.
      if (!interrupted || requestId === undefined) {
        await last.result;
        return { ready: true, events: [...brief(deps.runner.events(last.id))] };
      }
    }
    if (!needed || requestId === undefined) return { ready: true, events: [] };
    try {
      const run = await begin({ to: "etcd", servers: [], timeoutMs: 0 }, requestId);
      return { ready: false, events: [...brief(deps.runner.events(run.id))] };
    } catch (error) {
      // The migration was started for another joining node, and both wait for it.
      const underWay = migrationUnderWay(deps);
      if (underWay !== undefined) return { ready: false, events: [...underWay] };
      // Another operation is running.
      if (error instanceof AppError && error.retryable) return { ready: false, events: [] };
      throw error;
    }
  }

  return {
    prepareForSecondControlPlane,
    underWay: () => migrationUnderWay(deps),
    moving: () => moving(deps),
    report: (signal: AbortSignal): Promise<DatastoreReport> => datastoreReport(deps, signal),
    metrics: (signal: AbortSignal): Promise<string> => datastoreMetrics(deps, signal),

    migrate(order: MigrateOrder, { requestId }: { readonly requestId: string }): OperationRun<MigrateResponse> {
      const known = deps.runner.find(requestId);
      return deferredRun(requestId, known === undefined ? begin(order, requestId) : Promise.resolve(known));
    },
  };
}

const isInterrupted = (error: unknown): boolean => isKind(error, "cancelled");

function afterMove(before: LocalNode, { engine, server, etcd }: Destination): LocalNode {
  if (etcd !== undefined) return withExternalEtcd(etcd, before);
  if (engine === "external") throw new Error("an external etcd needs its servers");
  return withEngine(before, engine, server);
}

/** Datastores of which there can be several. */
const external: Readonly<Record<string, string>> = { postgres: "a database", external: "an external etcd" };

function refuseMove(from: string, { engine: to }: Destination): void {
  if (from !== to) return;
  const where = external[to];
  if (where === undefined) throw new AppError("conflict", `cannot migrate the datastore: it is ${to} already`);
  throw new AppError("conflict", `cannot migrate the datastore: it is in ${where} already`, {
    remedy: "To move to another one, migrate to sqlite or etcd first.",
  });
}

/** Below the ports of outgoing connections and of NodePort Services. */
const portRange = { from: 20_000, to: 30_000 };
const portTries = 50;

/** Finds two unused ports. */
async function freePorts(address: string): Promise<readonly [number, number]> {
  const found = new Set<number>();
  for (let tries = 0; tries < portTries; tries += 1) {
    const port = randomInt(portRange.from, portRange.to);
    if (await isFree(port, address)) found.add(port);
    const [first, second] = found;
    if (first !== undefined && second !== undefined) return [first, second];
  }
  throw new AppError("unavailable", `cannot find two free ports on ${address}`);
}

async function isFree(port: number, address: string): Promise<boolean> {
  const server = createServer();
  try {
    await once(server.listen({ port, host: address, exclusive: true }), "listening");
    await once(server.close(), "close");
    return true;
  } catch {
    return false;
  }
}
