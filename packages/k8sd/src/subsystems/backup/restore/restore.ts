import { randomUUID } from "node:crypto";
import { isAbsolute } from "node:path";
import type { RestorePlan, RestoreResponse } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { sizeIfThere } from "@k8sd/lib/read-file.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { chooseFirewall } from "../../../core/host/firewall-backend.ts";
import { conflictsError } from "../../../core/host/preflight.ts";
import { isOwnDisk } from "../../../core/host/remove-tree.ts";
import type { RecoveryRecord, StoredMember } from "../../../core/ledger/records.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { etcdSpec, ownPeerUrl } from "../../../core/node/datastore-spec.ts";
import type { NodeKey } from "../../../core/node/key.ts";
import type { LocalNode, Self } from "../../../core/node/record.ts";
import { changeNode } from "../../../core/node/spec.ts";
import type { IdentityStore } from "../../../core/node-db/identity.ts";
import { deferredRun } from "../../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../../core/operations/runner.ts";
import type { Answer, ControlPlanePeers } from "../../../core/peers/control-planes.ts";
import type { ManagedEngine } from "../../datastore/migrate/plan.ts";
import { readSecretsStorage } from "../../secrets/api-server.ts";
import { inspectSnapshot } from "../format/inspect.ts";
import { keysFor } from "../format/key.ts";
import { secretsToSave } from "../secrets.ts";
import { type RevocationsCopy, readRevoked } from "./copy-revocations.ts";
import { collectKeys, withEncryptionOf } from "./restore-encryption.ts";
import {
  describeRestore,
  podSubnetIndexOf,
  prepareRebuild,
  readSavedCluster,
  restoreBackup,
  restoredEpoch,
  restoredRevision,
  type SavedCluster,
  sameCluster,
} from "./restore-facts.ts";
import type { RebuildSecret, RestoreSecret } from "./restore-plan.ts";
import { planRebuild, planRestore } from "./restore-plan.ts";

export interface RestoreDeps
  extends Pick<NodeContext, "host" | "now" | "seal" | "connections" | "machine" | "kubernetes"> {
  readonly identity: Pick<IdentityStore<LocalNode>, "read">;
  readonly nodeKey: Pick<NodeKey, "id">;
  readonly copies: Pick<ControlPlanePeers, "others">;
  readonly runner: Pick<Runner, "find" | "start" | "abandon">;
}

export type Restore = ReturnType<typeof createRestore>;

export interface RestoreOrder {
  readonly path: string;
  /** Content of the administrator's key file. */
  readonly key: string;
  /** For a new machine; "" for the engine of the snapshot. */
  readonly engine: ManagedEngine | "";
  readonly name: string;
  readonly address: string;
  /** Restores although other control planes answer, or keys of Secrets seem to be missing. */
  readonly force: boolean;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

/** Everything that is known before anything changes. */
interface Preparation {
  readonly saved: SavedCluster;
  readonly plan: RestorePlan;
  begin(order: RestoreOrder, requestId: string, timeoutMs: number): OperationRun;
}

/** Gigabytes take minutes. */
const maxRestoreMs = 3_600_000;
/** Short, because the replaced datastore may be broken. */
const revisionMs = 5_000;
/** Ratio of the datastore with its log to the compressed snapshot. etcd's file grows in steps of 64 MiB. */
const growth = 12;
const spareBytes = 512 * 1024 * 1024;

/** Restores a cluster from a snapshot, on one of its control planes or on a new machine. */
export function createRestore(deps: RestoreDeps, revocations: Pick<RevocationsCopy, "update">) {
  const { host, runner } = deps;

  /** @param needed receives the keys with which the snapshot's Secrets are encrypted */
  async function read(
    { path, key }: RestoreOrder,
    signal: AbortSignal,
    needed = new Set<string>(),
  ): Promise<SavedCluster> {
    if (!isAbsolute(path)) {
      throw new AppError("invalid", `cannot restore ${JSON.stringify(path)}: it is not an absolute path`);
    }
    const size = await sizeIfThere(path);
    if (size === undefined) {
      throw new AppError("not-found", `cannot restore ${path}: the file does not exist on this node`);
    }
    const unlock = (header: Parameters<typeof keysOf>[0]) => keysOf(header, key);
    const visit = collectKeys((await readSecretsStorage(host.paths)).prefix, needed);
    const saved = readSavedCluster(await inspectSnapshot(path, unlock, { prefix: "k8sd/", visit, signal }));
    const freeDisk = [{ path: host.paths.snapCommon, bytes: growth * size + spareBytes }];
    const conflicts = await host.preflight.system({ freeDisk }, signal);
    if (conflicts.length > 0) throw conflictsError("restore a snapshot", conflicts);
    return saved;
  }

  const revisionOf = (saved: SavedCluster, current: number): number =>
    restoredRevision(saved.content.header.revision, current, deps.now());

  /** The index decides between two restores with the same epoch, so the later one wins. */
  const recoveryBy = (name: string, revision: number): RecoveryRecord => ({
    id: randomUUID(),
    by: name,
    term: 0,
    index: revision,
    at: deps.now(),
  });

  async function prepareMember(self: Self, order: RestoreOrder, signal: AbortSignal): Promise<Preparation> {
    const { id, clusterId, node: before } = self;
    const { spec } = before;
    const { engine } = spec.datastore;
    if (spec.role === "worker" || engine === "external" || engine === "postgres") {
      throw new AppError("conflict", "cannot restore a snapshot: this node does not store the cluster's data", {
        remedy: "Restore it on a control plane, or restore the external datastore by its own means.",
      });
    }
    const needed = new Set<string>();
    const saved = await read(order, signal, needed);
    const own = await secretsToSave(host.paths, await deps.seal());
    const known = saved.members.find((member) => member.id === id && member.state === "active");
    if (!sameCluster(saved, { ...own, clusterId }) || known?.podSubnetIndex === undefined) {
      throw new AppError(
        "conflict",
        `cannot restore the snapshot: ${spec.name} is not in the snapshot, or is in another cluster`,
        { remedy: "Run 'k8s leave --force' on this node, then restore the snapshot." },
      );
    }
    const reading = await withEncryptionOf(saved, needed, before);
    const others = await deps.copies.others(self, signal);
    const epoch = Math.max(saved.cluster.epoch, before.epoch ?? 1, ...others.map(epochOf)) + 1;
    const backup = restoreBackup(host.paths, spec, {
      epoch,
      ownDisk: await isOwnDisk(host.paths.datastore),
    });
    const node = { id, name: spec.name };
    const refusal = reading.refusal ?? refusalOf(others);
    const mode = "in-place";
    const revision = revisionOf(saved, await readReplaced(signal));
    const { nodes: removed } = await readRevoked(host.paths);
    const plan = describeRestore(saved, { mode, node, engine, epoch, removed, backup, ...(refusal && { refusal }) });
    const member: StoredMember = known;
    return {
      saved,
      plan,
      begin: (_order, requestId, timeoutMs) => {
        const recovery = recoveryBy(spec.name, revision);
        const podSubnetIndex = member.podSubnetIndex ?? 0;
        const facts = { path: order.path, epoch, recovery, podSubnetIndex, revision };
        const after = changeNode(alone(reading.node), { epoch, recovery });
        const result: RestoreResponse = { node: spec.name, epoch, backup };
        const input = { nodeId: id, clusterId, before, after, facts, backup };
        const secret: RestoreSecret = { key: order.key, sealKey: saved.secrets.sealKey };
        const plan = planRestore(input, { ...result }, requestId);
        return runner.start(plan, { secret, timeoutMs });
      },
    };
  }

  /** Copies the latest revocations from the datastore. @returns its revision; 0 when it does not answer */
  async function readReplaced(signal: AbortSignal): Promise<number> {
    try {
      const datastore = await deps.connections().datastore();
      return await revocations.update(datastore, withDeadline(signal, revisionMs));
    } catch {
      signal.throwIfAborted();
      return 0;
    }
  }

  async function prepareMachine(order: RestoreOrder, signal: AbortSignal): Promise<Preparation> {
    const saved = await read(order, signal);
    const id = deps.nodeKey.id;
    const node = { id, name: order.name };
    const wanted = order.engine || saved.content.header.engine;
    const engine = wanted === "external" ? "sqlite" : wanted;
    const epoch = restoredEpoch(saved.cluster.epoch, saved.content.header.createdAt, deps.now());
    const revision = revisionOf(saved, 0);
    const recovery = recoveryBy(order.name, revision);
    const podSubnetIndex = podSubnetIndexOf(saved, node);
    const { kubernetes } = deps;
    const { address, name } = order;
    const firewall = await chooseFirewall(deps, signal);
    const now = deps.now();
    const { input, pki } = prepareRebuild(
      saved,
      { id, name, address, engine, epoch, recovery, podSubnetIndex, kubernetes, firewall, now },
      deps,
    );
    return {
      saved,
      plan: describeRestore(saved, { mode: "new", node, engine, epoch }),
      begin: (_order, requestId, timeoutMs) => {
        const facts = { path: order.path, epoch, recovery, podSubnetIndex, revision };
        const secret: RebuildSecret = { key: order.key, pki, sealKey: saved.secrets.sealKey };
        const result: RestoreResponse = { node: name, epoch };
        const plan = planRebuild(input, facts, { ...result }, requestId);
        return runner.start(plan, { secret, timeoutMs });
      },
    };
  }

  function prepare(order: RestoreOrder, signal: AbortSignal): Promise<Preparation> {
    const self = deps.identity.read();
    return self === undefined ? prepareMachine(order, signal) : prepareMember(self, order, signal);
  }

  async function begin(order: RestoreOrder, requestId: string): Promise<OperationRun> {
    const timeoutMs = Math.min(order.timeoutMs === 0 ? maxRestoreMs : order.timeoutMs, maxRestoreMs);
    const found = await prepare(order, AbortSignal.timeout(timeoutMs));
    const { refusal } = found.plan;
    if (refusal !== undefined && !order.force) {
      throw new AppError("conflict", refusal.message, { remedy: refusal.remedy });
    }
    // A removal may wait for the datastore that is replaced here.
    await runner.abandon(["remove"], new AppError("cancelled", "cannot finish remove: a restore replaced it"));
    return found.begin(order, requestId, timeoutMs);
  }

  return {
    planRestore: async (order: RestoreOrder, signal: AbortSignal): Promise<RestorePlan> =>
      (await prepare(order, signal)).plan,

    restore(order: RestoreOrder, { requestId }: { readonly requestId: string }): OperationRun<RestoreResponse> {
      const known = runner.find(requestId);
      return deferredRun(requestId, known === undefined ? begin(order, requestId) : Promise.resolve(known));
    },
  };
}

const keysOf = (header: { readonly key: Parameters<typeof keysFor>[0] }, key: string) => keysFor(header.key, key);

const epochOf = ({ copy }: Answer): number => copy?.cluster.epoch ?? 0;

/** Other control planes that answer have the cluster's data and continue without this node. */
function refusalOf(others: readonly Answer[]): RestorePlan["refusal"] {
  const alive = others.flatMap(({ name, copy }) => (copy === undefined ? [] : [name]));
  if (alive.length === 0) return undefined;
  return {
    message: `cannot restore the snapshot: ${alive.join(", ")} answer and have the cluster's data`,
    remedy: "Stop k8sd and etcd there, then restore.",
    forceable: true,
  };
}

/** The node with an etcd without other members. */
function alone(before: LocalNode): LocalNode {
  const { spec } = before;
  if (spec.datastore.engine !== "etcd") return before;
  const datastore = etcdSpec(spec);
  const initialCluster = { state: "existing", peers: { [spec.name]: ownPeerUrl(spec, datastore) } } as const;
  return changeNode(before, { datastore: { ...datastore, initialCluster } });
}
