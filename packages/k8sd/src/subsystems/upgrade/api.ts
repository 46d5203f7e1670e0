import { randomUUID } from "node:crypto";
import type { UpgradePlan, UpgradeReport, UpgradeReportResponse, UpgradeStatus } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../../core/host/paths.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import {
  createUpgradeRecords,
  isOpen,
  type UpgradeRecord,
  type UpgradeRecords,
} from "../../core/ledger/upgrade-records.ts";
import type { ContactOf } from "../../core/mesh/contact.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { nodeIdOf } from "../../core/node/key.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { type Actor, recordAudit } from "../../core/node-db/record-audit.ts";
import { deferredRun } from "../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../core/operations/runner.ts";
import { pathOf, snapshotName } from "../backup/list.ts";
import { createSnapshotSettings, withoutKey } from "../backup/settings.ts";
import { isOtherMinor, type Obstacle, releaseText } from "./checks/compare-versions.ts";
import { underWay } from "./executors.ts";
import { aborted, isIdle, isOver, paused, resumed, withTurn } from "./next-step.ts";
import { planUpgrade } from "./plan.ts";
import { type Candidate, type PreparedUpgrade, prepareUpgrade } from "./prepare.ts";

export interface UpgradeDeps extends Pick<NodeContext, "connections" | "member" | "now" | "seal"> {
  readonly paths: Pick<Paths, "snapshots">;
  readonly runner: Pick<Runner, "find" | "start">;
  readonly audit: Pick<Audit, "record">;
  readonly contact: ContactOf;
}

export type UpgradeApi = ReturnType<typeof createUpgradeApi>;

export interface UpgradeOrder {
  /** Whether to save a snapshot before the first node changes; "with-key": if the cluster has a key for snapshots. */
  readonly snapshot: boolean | "with-key";
  /** Limit for the snapshot, not for the nodes; 0 means the maximum. */
  readonly timeoutMs: number;
}

/** Saving gigabytes takes minutes. */
const maxBeginMs = 3_600_000;
const checkMs = 10_000;

/** Upgrades all nodes of the cluster, one after the other. */
export function createUpgradeApi(deps: UpgradeDeps) {
  const recordsOf = async (): Promise<UpgradeRecords> => createUpgradeRecords(await deps.connections().datastore());

  async function candidates(signal: AbortSignal): Promise<readonly Candidate[]> {
    const datastore = await deps.connections().datastore();
    const [members, reports] = await Promise.all([
      createLedger(datastore).members(signal),
      createUpgradeRecords(datastore).reports(signal),
    ]);
    const self = deps.member().id;
    return members
      .filter(({ state }) => state === "active")
      .map(({ id, name, role }) => ({
        id,
        name,
        role,
        report: reports.get(id),
        contact: id === self ? "answers" : deps.contact(id),
      }));
  }

  async function status(signal: AbortSignal): Promise<UpgradeStatus> {
    return statusOf(await (await recordsOf()).read(signal));
  }

  async function begin({ snapshot, timeoutMs }: UpgradeOrder, requestId: string): Promise<OperationRun> {
    const signal = AbortSignal.timeout(checkMs);
    const records = await recordsOf();
    const known = await records.read(signal);
    if (known !== undefined && !isOver(known)) throw underWay();
    const members = await candidates(signal);
    await records.forget((id) => members.some((member) => member.id === id), signal);
    const prepared = prepareUpgrade(members);
    const saves = snapshot === true || (snapshot === "with-key" && (await hasKey(signal)));
    const [id, createdAt] = [randomUUID(), deps.now()];
    const file = {
      id,
      directory: deps.paths.snapshots,
      store: false,
      name: snapshotName(createdAt, id),
      createdAt,
      keep: 0,
      origin: "upgrade" as const,
    };
    const upgrade = recordOf(id, prepared, saves ? pathOf(file) : undefined);
    if (snapshot === true) await requireKey(signal);
    const limitMs = Math.min(timeoutMs === 0 ? maxBeginMs : timeoutMs, maxBeginMs);
    return deps.runner.start(planUpgrade({ ...file, upgrade }, { snapshot: saves }, requestId), { timeoutMs: limitMs });
  }

  async function hasKey(signal: AbortSignal): Promise<boolean> {
    const store = createLedgerStore(await deps.connections().datastore());
    return (await createSnapshotSettings(store, await deps.seal()).lock(signal)) !== undefined;
  }

  async function requireKey(signal: AbortSignal): Promise<void> {
    if (await hasKey(signal)) return;
    const { message, remedy = "" } = withoutKey();
    throw new AppError("conflict", message, { remedy: `${remedy} Or add --no-snapshot to upgrade without one.` });
  }

  return {
    candidates,
    status,

    plan: async (signal: AbortSignal): Promise<UpgradePlan> => {
      const { to, nodes, problems } = prepareUpgrade(await candidates(signal));
      return {
        ...(to === undefined ? {} : versionsOf(to)),
        nodes: nodes.map(({ name, role, from }) => ({ name, role, ...versionsOf(from) })),
        problems: problems.map(({ reason, remedy }) => ({ reason, remedy })),
      };
    },

    /** Resolves when the upgrade has begun. */
    apply(
      order: UpgradeOrder,
      { caller, requestId }: { readonly caller: Actor; readonly requestId: string },
    ): OperationRun<UpgradeStatus> {
      const found = deps.runner.find(requestId);
      const run = deferredRun<unknown>(
        requestId,
        found === undefined ? begin(order, requestId) : Promise.resolve(found),
      );
      const result = run.result.then(() => status(AbortSignal.timeout(checkMs)));
      if (found === undefined) recordAudit(deps.audit, caller, { action: "upgrade.apply", details: {} }, result);
      result.catch(() => {
        // The caller gets the error; without one it must not end the daemon.
      });
      return { ...run, result };
    },

    setPaused(isPaused: boolean, caller: Actor, signal: AbortSignal): Promise<UpgradeStatus> {
      const action = isPaused ? "pause" : "resume";
      const change = (record: UpgradeRecord | undefined): UpgradeRecord => {
        if (record !== undefined && isOpen(record)) return (isPaused ? paused : resumed)(record);
        throw new AppError("conflict", `cannot ${action} the upgrade: none is under way`, {
          remedy: "See 'k8s upgrade status'.",
        });
      };
      const result = recordsOf().then(async (records) => statusOf(await records.change(change, signal)));
      recordAudit(deps.audit, caller, { action: `upgrade.${action}`, details: {} }, result);
      return result;
    },

    abort(caller: Actor, signal: AbortSignal): Promise<UpgradeStatus> {
      const result = Promise.all([recordsOf(), candidates(signal)]).then(async ([records, members]) =>
        statusOf(await records.change((record) => record && aborted(record, members), signal)),
      );
      recordAudit(deps.audit, caller, { action: "upgrade.abort", details: {} }, result);
      return result;
    },

    /** Records what a member tells of its releases, and answers whether it is its turn. */
    async report(
      { outcome, ...releases }: UpgradeReport,
      { key }: { readonly key?: string },
      signal: AbortSignal,
    ): Promise<UpgradeReportResponse> {
      const datastore = await deps.connections().datastore();
      const id = key === undefined ? "" : nodeIdOf(key);
      const member = key === undefined ? undefined : await createLedger(datastore).member(id, signal);
      if (member?.publicKeyFingerprint !== key || member?.state !== "active") {
        throw new AppError("forbidden", "cannot record a release: the caller is not a member of this cluster");
      }
      const records = createUpgradeRecords(datastore);
      await records.report({ ...releases, id }, signal);
      const before = await records.read(signal);
      if (before === undefined) return { active: false };
      const record = outcome?.upgrade === before.id ? await end(records, id, outcome.failure, signal) : before;
      const turn = record?.nodes.find((node) => node.id === id && node.state === "installing");
      return {
        active: record !== undefined && !isIdle(record),
        ...(turn === undefined || record === undefined
          ? {}
          : { turn: { upgrade: record.id, revision: turn.revision } }),
      };
    },
  };
}

/** Ends a node's turn. After a failure no other node gets one. */
function end(records: UpgradeRecords, id: string, failure: string | undefined, signal: AbortSignal) {
  return records.change((record) => {
    const turn = record?.nodes.find((node) => node.id === id && node.state === "installing");
    if (record === undefined || turn === undefined) return record;
    // It may have waited for this node.
    if (failure === undefined) return withTurn({ ...record, reason: undefined }, id, { state: "done" });
    const failed = withTurn(record, id, { state: "failed", reason: failure });
    return { ...failed, phase: "failed", reason: `${turn.name}: ${failure}` };
  }, signal);
}

/** @throws when anything is in the way */
function recordOf(id: string, { to, nodes, problems }: PreparedUpgrade, snapshot: string | undefined): UpgradeRecord {
  if (to === undefined || problems.length > 0) throw refused(problems);
  if (nodes.length === 0) {
    throw new AppError("conflict", `cannot upgrade: all nodes have ${releaseText(to)}`, {
      remedy: "Run 'sudo ./install.sh --stage' of a newer release on every node.",
    });
  }
  return {
    id,
    phase: "running",
    ...versionsOf(to),
    drains: nodes.some(({ from }) => isOtherMinor(from.kubernetes, to.kubernetes)),
    ...(snapshot === undefined ? {} : { snapshot }),
    nodes: nodes.map(({ from: _from, ...node }) => node),
  };
}

function refused(problems: readonly Obstacle[]): AppError {
  const list = problems.map(({ reason, remedy }) => `\n- ${reason}. ${remedy}`).join("");
  return new AppError("conflict", `cannot upgrade, and nothing was changed:${list}`);
}

function versionsOf({ k8sd, kubernetes }: { readonly k8sd: string; readonly kubernetes?: string | undefined }) {
  return { k8sd, ...(kubernetes === undefined ? {} : { kubernetes }) };
}

function statusOf(record: UpgradeRecord | undefined): UpgradeStatus {
  if (record === undefined) return { phase: "none", nodes: [] };
  const { phase, reason, snapshot, nodes } = record;
  return {
    phase,
    ...versionsOf(record),
    ...(reason === undefined ? {} : { reason }),
    ...(snapshot === undefined ? {} : { snapshot }),
    nodes: nodes.map(({ name, role, state, reason: why }) => ({
      name,
      role,
      state,
      ...(why === undefined ? {} : { reason: why }),
    })),
  };
}
