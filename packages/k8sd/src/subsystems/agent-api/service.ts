import type { JsonObject, JsonValue } from "@bufbuild/protobuf";
import { bootstrapConfig, type ClusterStatus } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { cleanHostname } from "../../core/config/hostname.ts";
import { fromUserFacing } from "../../core/config/user-facing.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { nodeIdentityOf } from "../../core/node/pki.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { type Actor, recordAudit } from "../../core/node-db/record-audit.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { lifetimes } from "../../core/pki/lifetimes.ts";
import { withLatestNames } from "../certificates/latest-names.ts";
import { localStorage } from "../features/local-storage/local-storage.ts";
import { changesOf, upgradeTarget } from "./change-cluster.ts";
import { begun, inTurn } from "./changes.ts";
import {
  apiVersion,
  asJson,
  type ClusterWish,
  kind,
  parseWish,
  readCluster,
  specOf,
  withoutPassword,
} from "./cluster-object.ts";
import {
  bootstrapConfigOf,
  clusterType,
  type InstalledVersions,
  inTermsOfObject,
  noNetwork,
  ownNetwork,
  ownStorage,
} from "./create-cluster.ts";
import { applyDisabledWorkloads } from "./disabled-workloads.ts";
import { historyOf, tasksOf } from "./history.ts";
import { certificatesOf } from "./list-node-certificates.ts";
import type { AgentMethodName } from "./methods.ts";
import type { ClusterFacts } from "./metrics.ts";
import { conditionsOf, latestChange, type NodeState, phaseOf, requireNoUpgrade, withTimes } from "./phase.ts";
import type { AgentApiStore, AgentCluster, AgentUpgrade } from "./store.ts";
import { versionText } from "./upgrade-rule.ts";
import type { AgentUses } from "./uses.ts";

export interface AgentServiceDeps
  extends Pick<NodeContext, "audit" | "connections" | "host" | "identity" | "journal" | "versions" | "now"> {
  readonly uses: AgentUses;
  readonly store: AgentApiStore;
}

export interface AgentCall {
  readonly caller: Actor;
  readonly requestId: string;
  readonly signal: AbortSignal;
  /** The request as JSON or YAML; "" for none. */
  readonly body: string;
}

export interface AgentService {
  readonly methods: Readonly<Record<AgentMethodName, (call: AgentCall) => Promise<JsonValue>>>;
  /** Notices what happens to the cluster without a request, and keeps its workloads stopped or running. */
  readonly watcher: Controller;
  /** For metrics. */
  facts(signal: AbortSignal): Promise<ClusterFacts>;
}

const watchMs = 10_000;
/** kubelet takes a third of a second to print its version, and clients ask for the object again and again. */
const versionsMs = 60_000;
/** Far more than a slow machine needs. Afterwards the creation is undone, and the phase is Failed. */
const createMs = 15 * 60_000;
/** Short, because the object must also be answered while the datastore hangs. */
const upgradeMs = 1_500;
/** Operations of a node, far more than anybody reads. */
const auditLimit = 1_000;

const namesOf = (node: LocalNode): string[] => [...new Set(nodeIdentityOf(node).extraSans)];

/** The agent API's calls, without a transport. They start the same operations as the command line. */
export function createAgentService(deps: AgentServiceDeps): AgentService {
  const { store, identity, now } = deps;
  const { uses } = deps;
  let isResetting = false;
  let watched = "OK";
  let known: { readonly at: number; readonly versions: InstalledVersions } | undefined;

  function notInitialised(purpose: string): AppError {
    const isComing = phaseOf(nodeState()) === "Provisioning";
    const why = isComing ? "the cluster is still being created" : "the cluster is not initialized";
    const remedy = isComing ? "Wait until status.phase is Provisioned." : "Create it with POST.";
    return new AppError("not-initialised", `cannot ${purpose}: ${why}`, { remedy });
  }

  function memberFor(purpose: string): LocalNode {
    const node = identity.read()?.node;
    if (node === undefined) throw notInitialised(purpose);
    return node;
  }

  /** Wishes for this cluster, or for the one that is being created. */
  function stored(): AgentCluster {
    const found = store.read("cluster") ?? { wish: {} };
    const clusterId = identity.read()?.clusterId;
    // A cluster that was made in another way has nothing to do with the wishes of a failed creation.
    const isOwn =
      found.clusterId === undefined
        ? clusterId === undefined || deps.journal.newest(creations)?.requestId === found.request
        : found.clusterId === clusterId;
    return isOwn ? found : { wish: {} };
  }

  /** Binds the wishes to the cluster as soon as it exists. */
  function adopt(): AgentCluster {
    const found = stored();
    const clusterId = identity.read()?.clusterId;
    if (clusterId === undefined || found.clusterId === clusterId) return found;
    const adopted = { ...found, clusterId };
    store.write("cluster", adopted);
    return adopted;
  }

  function wishes(change: ClusterWish): void {
    const { wish, ...rest } = adopt();
    store.write("cluster", { ...rest, wish: { ...wish, ...change } });
  }

  async function installedVersions(signal: AbortSignal): Promise<InstalledVersions> {
    if (known !== undefined && performance.now() - known.at < versionsMs) return known.versions;
    const { k8sd = "", kubernetes } = await deps.versions(signal);
    const versions = { k8sd, ...(kubernetes === undefined ? {} : { kubernetes }) };
    known = { at: performance.now(), versions };
    return versions;
  }

  /** The wishes, with what is true of the cluster in their place. */
  function currentWish(installed: InstalledVersions): ClusterWish {
    const wish = parseWish(adopt().wish);
    const node = identity.read()?.node;
    const version = installed.kubernetes === undefined ? {} : { version: versionText(installed.kubernetes) };
    if (node === undefined) return wish;
    const { network, "local-storage": storage } = node.config;
    const names = namesOf(node);
    const { cniName: _cni, cniVersion: _version, csiName: _csi, csiVersion: _csiVersion, certSANs: _, ...rest } = wish;
    return {
      ...rest,
      ...version,
      clusterType,
      clusterName: wish.clusterName ?? node.name,
      podSubnet: network["pod-cidr"],
      svcSubnet: network["service-cidr"],
      ...(network.enabled ? { cniName: ownNetwork, cniVersion: installed.k8sd } : { cniName: noNetwork }),
      ...(names.length === 0 ? {} : { certSANs: names }),
      ...(storage.enabled ? { csiName: ownStorage, csiVersion: localStorage.version } : {}),
      disableWorkloads: wish.disableWorkloads ?? false,
    };
  }

  const nodeState = (): NodeState => ({
    operations: uses.operations.list(),
    isMember: identity.read() !== undefined,
    dismissed: stored().dismissed,
  });

  async function readStatus(signal: AbortSignal): Promise<ClusterStatus | undefined> {
    if (identity.read() === undefined) return undefined;
    try {
      const status = await uses.status.clusterStatus(signal);
      // A busy machine may answer late once, and then the cluster would seem to fail for a moment.
      const isLate = status.conditions?.some(({ reason }) => reason === "NoAnswer") ?? false;
      return isLate ? await uses.status.clusterStatus(signal) : status;
    } catch (error) {
      // During an operation the node cannot be asked.
      if (error instanceof AppError) return undefined;
      throw error;
    }
  }

  /** The last known state while the datastore does not answer, as in the middle of an upgrade. */
  async function readUpgrade(signal: AbortSignal): Promise<AgentUpgrade | undefined> {
    const node = identity.read()?.node;
    const before = store.read("upgrade");
    if (node === undefined || node.role === "worker") {
      if (before !== undefined) store.remove("upgrade");
      return undefined;
    }
    try {
      const { phase, reason } = await uses.upgrade.status(withDeadline(signal, upgradeMs));
      // The object has no phase for a pause, in which the cluster has nodes of two releases too.
      const read = { phase: phase === "paused" ? "running" : phase, ...(reason === undefined ? {} : { reason }) };
      if (JSON.stringify(read) !== JSON.stringify(before)) store.write("upgrade", read);
      return read;
    } catch {
      // The conditions say why the datastore does not answer.
      signal.throwIfAborted();
      return before;
    }
  }

  async function observe(signal: AbortSignal) {
    const [status, upgrade] = await Promise.all([readStatus(signal), readUpgrade(signal)]);
    const state = { ...nodeState(), upgrade };
    const before = store.read("conditions") ?? [];
    const conditions = withTimes(conditionsOf(state, status), before, now());
    if (JSON.stringify(conditions) !== JSON.stringify(before)) store.write("conditions", conditions);
    return { phase: isResetting ? "KubeConfigResetting" : phaseOf(state), conditions };
  }

  /** @param change what the node has just been told, and takes up in a moment */
  async function cluster(signal: AbortSignal, change: ClusterWish = {}): Promise<JsonObject> {
    const installed = await installedVersions(signal);
    const { phase, conditions } = await observe(signal);
    const wish = phase === "Deleted" ? {} : { ...currentWish(installed), ...change };
    const isMember = identity.read() !== undefined;
    return asJson({
      apiVersion,
      kind,
      ...(Object.keys(wish).length === 0 ? {} : { spec: specOf(wish) }),
      status: {
        ...(isMember && installed.kubernetes ? { kubernetesVersion: versionText(installed.kubernetes) } : {}),
        ...(isMember && wish.cniVersion ? { cniVersion: wish.cniVersion } : {}),
        phase,
        unschedulable: isMember && (wish.disableWorkloads ?? false),
        conditions,
      },
    });
  }

  async function applyWorkloads(signal: AbortSignal): Promise<void> {
    const { disableWorkloads } = parseWish(adopt().wish);
    const node = identity.read()?.node;
    if (disableWorkloads === undefined || !node?.kubernetes || node.role === "worker") return;
    await applyDisabledWorkloads(await deps.connections().kube(), node.name, disableWorkloads, signal);
  }

  const methods: AgentService["methods"] = {
    GetCluster: ({ signal }) => cluster(signal),

    CreateCluster: async ({ body, signal, requestId, caller }) => {
      if (identity.read() !== undefined) throw new AppError("already-initialised", "cluster already initialized");
      const read = readCluster(body);
      const defaults = store.read("defaults") ?? { address: "", config: {} };
      const config = bootstrapConfigOf(read, await installedVersions(signal), bootstrapConfig.parse(defaults.config));
      const name = cleanHostname(deps.host.hostname);
      const before = store.read("cluster");
      store.write("cluster", { request: requestId, wish: withoutPassword(read.wish) });
      const run = uses.membership.bootstrap(
        { name, address: defaults.address, config, timeoutMs: createMs },
        { requestId },
      );
      recordAudit(deps.audit, caller, { action: "cluster.bootstrap", details: { name } }, run.result);
      await begun(run).catch((error: unknown) => {
        if (before === undefined) store.remove("cluster");
        else store.write("cluster", before);
        throw inTermsOfObject(error, read);
      });
      run.result.then(adopt, () => {
        // The phase tells of the failure.
      });
      return cluster(signal);
    },

    UpgradeCluster: async ({ body, signal, requestId, caller }) => {
      memberFor("upgrade the cluster");
      const installed = await installedVersions(signal);
      const target = upgradeTarget(readCluster(body), currentWish(installed));
      const { kubernetes: next } = await uses.upgrade.plan(signal);
      if (next === undefined || versionText(next) !== target) {
        const waits = next === undefined ? "no other release waits" : `the release that waits has ${versionText(next)}`;
        throw new AppError("conflict", `cannot upgrade to ${target}: ${waits} on this machine`, {
          field: "spec.version",
          remedy: `Run 'sudo ./install.sh --stage' of the release with ${target} first.`,
        });
      }
      await begun(uses.upgrade.apply({ snapshot: "with-key", timeoutMs: 0 }, { requestId, caller }));
      return cluster(signal);
    },

    PatchCluster: async ({ body, signal, requestId, caller }) => {
      const known = memberFor("change the cluster");
      requireNoUpgrade({ ...nodeState(), upgrade: await readUpgrade(signal) });
      const node = await withLatestNames(known, deps, signal);
      const current = { ...currentWish(await installedVersions(signal)), certSANs: namesOf(node) };
      const { certSANs, csiName, disableWorkloads } = changesOf(readCluster(body), current);
      const before = current.certSANs;
      const names = {
        "extra-sans": certSANs?.filter((name) => !before.includes(name)) ?? [],
        "removed-sans": certSANs === undefined ? [] : before.filter((name) => !certSANs.includes(name)),
      };
      const parts: Record<string, () => Promise<unknown>> = {};
      if (disableWorkloads !== undefined) {
        parts.disableWorkloads = () => {
          wishes({ disableWorkloads });
          return applyWorkloads(signal);
        };
      }
      if (certSANs !== undefined) {
        const request = { ...renewal, certificates: ["apiserver"], ...names };
        parts.apiServer = () => uses.certificates.run(request, { requestId, caller, signal });
      }
      if (csiName !== undefined) {
        const order = { change: storageOn, dryRun: false, timeoutMs: 0 };
        parts.storage = () => uses.configuration.configure(order, { requestId, caller }).result;
      }
      await inTurn(parts);
      return cluster(signal, {
        ...(csiName === undefined ? {} : { csiName }),
        ...(certSANs === undefined ? {} : { certSANs }),
      });
    },

    DeleteCluster: async ({ signal, requestId, caller }) => {
      const node = identity.read()?.node;
      if (node === undefined) {
        const install = latestChange(uses.operations.list());
        if (phaseOf(nodeState()) === "NotInitialised" || install === undefined)
          throw notInitialised("delete the cluster");
        // A failed creation is undone already, and a running one is undone now.
        uses.operations.cancel(install.id);
        store.write("cluster", { wish: {}, dismissed: install.id });
        return cluster(signal);
      }
      const others = (await uses.status.clusterStatus(signal)).nodes?.filter(({ name }) => name !== node.name) ?? [];
      // The last node takes the cluster with it, which needs force.
      const run = uses.membership.removal.leave({ force: others.length === 0, timeoutMs: 0 }, { requestId });
      recordAudit(deps.audit, caller, { action: "cluster.leave", details: { name: node.name } }, run.result);
      await begun(run);
      return cluster(signal);
    },

    AuditHistory: async ({ signal }) => {
      const { kubernetes = "" } = await installedVersions(signal);
      const common = { clusterType, currentVersion: kubernetes === "" ? "" : versionText(kubernetes) };
      const upgrade = await readUpgrade(signal);
      const entries = historyOf(uses.operations.list(), deps.audit.latest(auditLimit), upgrade);
      return asJson({ operations: entries.map((entry) => ({ ...entry, ...common })) });
    },

    GetKubeconfig: async () => {
      memberFor("read the kubeconfig");
      return { contents: await uses.configuration.kubeconfig("") };
    },

    ResetCerts: async ({ requestId, caller, signal }) => {
      memberFor("renew the certificates");
      isResetting = true;
      try {
        await uses.certificates.run(renewal, { requestId, caller, signal });
      } finally {
        isResetting = false;
      }
      return {};
    },

    GetCerts: async () => ({ CertsInfo: await certificatesOf(memberFor("read the certificates"), now()) }),

    GetReconcilerRequest: async () => ({ reconciler: { name: watcher.name, status: watched } }),

    GetTasks: async () => {
      const latest = latestChange(uses.operations.list());
      const found = latest && uses.operations.get(latest.id);
      return found === undefined ? {} : asJson({ operation: found.operation.kind, tasks: tasksOf(found) });
    },
  };

  const watcher: Controller = {
    name: "cluster-status-reconciler",
    reconcile: async (signal) => {
      try {
        await observe(signal);
        await applyWorkloads(signal);
        watched = "OK";
      } catch (error) {
        watched = errorText(error);
        throw error;
      }
      return watchMs;
    },
  };

  return {
    methods,
    watcher,
    facts: async (signal) => {
      const { kubernetes = "" } = await installedVersions(signal);
      const installed = identity.read() && deps.journal.newest(creations);
      return { clusterType, version: kubernetes, phase: phaseOf(nodeState()), installedAt: installed?.finishedAt };
    },
  };
}

const storageOn = fromUserFacing({ "local-storage": { enabled: true } });

/** The operations that make a node a member of a cluster. */
const creations = ["bootstrap", "join", "restore"];

/** Renews all certificates for a year. */
const renewal = { seed: 0n, "expiration-seconds": lifetimes.leaf / 1000 };
