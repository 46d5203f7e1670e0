import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { isStillRunning, type ProcessStat, readProcessStat } from "../../../core/host/processes.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { isTaken } from "../../../core/ledger/lock.ts";
import { createRefusedConfig, type RefusedConfig } from "../../../core/ledger/refused-config.ts";
import type { KnownConfig } from "../../../core/node/cluster-config.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { accessId, connectExternal } from "../../../core/node/datastore-access.ts";
import type { Notice, Notices } from "../../../core/node/notices.ts";
import type { LocalNode, Self } from "../../../core/node/record.ts";
import {
  findEdits,
  findServiceChanges,
  runningComponents,
  type ServiceChange,
} from "../../../core/node/service-changes.ts";
import { changeNode } from "../../../core/node/spec.ts";
import type { IdentityStore } from "../../../core/node-db/identity.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { Runner } from "../../../core/operations/runner.ts";
import { openAccess } from "../../../core/secrets/datastore-access.ts";
import { foreignCniPlugins, installCniPlugins, lacksCniPlugins } from "../../network/cni/cni-plugins.ts";
import { type ConfigVersion, createUpdateTurn, type TurnOutcome, type UpdateTurnDeps } from "./control-plane-turn.ts";
import { planUpdate } from "./plan.ts";

export interface ApplyConfigDeps
  extends UpdateTurnDeps,
    Pick<NodeContext, "host" | "isBusy" | "log" | "now" | "connections" | "seal"> {
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  /** Undefined before a bootstrap or join, and on a cloned machine. */
  readonly active: () => Self | undefined;
  /** The cluster's configuration, as this node last heard of it. */
  readonly config: Pick<KnownConfig, "current">;
  readonly runner: Pick<Runner, "start">;
  readonly notices: Pick<Notices, "set">;
  /** Version of this k8sd. */
  readonly version: string;
}

/** While the node is not a member, or an operation changes it. */
const busyMs = 500;
/** How often it reads the state of the services and their files, which people stop and edit. */
const filesMs = 20_000;
/** Until it asks again for its turn among the control planes. */
const againMs = 1_000;
/** kube-apiserver alone may need two minutes to start. */
const updateMs = 600_000;

/** Services whose restart leaves the work to the other control planes. */
const ofControlPlane: ReadonlySet<string> = new Set([
  "k8s-datastore",
  "etcd",
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
]);

/** Keeps the services of this node running with the settings of its configuration, also after an upgrade of k8sd. */
export function applyConfig(deps: ApplyConfigDeps): Controller {
  const { host, identity, log, notices } = deps;
  const { services, paths } = host;
  const turn = createUpdateTurn(deps);
  /** The processes of the services when all of them last ran. */
  let running: { readonly names: string; readonly processes: readonly ProcessStat[] } | undefined;
  let begun = false;
  /** The configuration that failed here or on another control plane. */
  let refused: RefusedConfig | undefined;
  /** Why a service does not start after an edit of its files. */
  let broken: string | undefined;

  /** Completes the record of an earlier version before any of its files changes. */
  async function begin(node: LocalNode, signal: AbortSignal): Promise<void> {
    for (const { render } of runningComponents(node)) await services.files.adopt(render(node.spec).service);
    if (node.kubernetes) await installPlugins(signal);
    begun = true;
  }

  async function installPlugins(signal: AbortSignal): Promise<void> {
    const foreign = await foreignCniPlugins(paths.cniBin);
    await installCniPlugins({ from: join(paths.bin, "cni"), to: paths.cniBin, foreign }, signal);
  }

  /** kubelet deletes its Pods when kube-apiserver serves an empty datastore. */
  async function hasClusterData({ clusterId }: LocalNode, signal: AbortSignal): Promise<boolean> {
    const read = async () => createLedger(await deps.connections().datastore()).cluster(signal);
    return (await read().catch(() => undefined))?.id === clusterId;
  }

  async function keepRunning(node: LocalNode, signal: AbortSignal): Promise<void> {
    const names = runningComponents(node).map(({ name }) => name);
    // Asking the service manager starts a program.
    if (broken === undefined && running?.names === names.join() && running.processes.every(isStillRunning)) return;
    const statuses = await services.statuses(names, signal);
    const processes = (await Promise.all(statuses.map(({ pid }) => pid && readProcessStat(pid)))).flatMap(
      (each) => each || [],
    );
    running = processes.length === names.length ? { names: names.join(), processes } : undefined;
    for (const [index, service] of names.entries()) {
      const state = statuses[index]?.state;
      if (state === "running" || state === "starting") continue;
      if (service === "kube-apiserver" && !(await hasClusterData(node, signal))) continue;
      // An operation that began meanwhile may have stopped it.
      if (deps.active() === undefined || deps.isBusy()) return;
      log.warn({ service, state }, "Starting a service that does not run");
      await services.start(service, signal);
    }
    if (statuses.every(({ state }) => state === "running")) broken = undefined;
  }

  /** @returns the reason why a service did not start with its new settings, after the old ones are back */
  async function update(
    before: LocalNode,
    after: LocalNode,
    changes: readonly ServiceChange[],
    signal: AbortSignal,
  ): Promise<string | undefined> {
    log.info({ services: changes.map(({ service, action }) => `${action} ${service}`) }, "Updating this node");
    const run = deps.runner.start(planUpdate({ before, after }, changes, randomUUID()), { timeoutMs: updateMs });
    try {
      await run.result;
      return undefined;
    } catch (error) {
      signal.throwIfAborted();
      if (isKind(error, "cancelled")) throw error;
      log.error({ error: errorText(error) }, "Cannot update this node; its services have their old settings");
      return errorText(error);
    }
  }

  /** New certificates for an external etcd are used at once: the ones in use may not be valid any more. */
  async function connect(node: LocalNode, after: LocalNode, stack: AsyncDisposableStack): Promise<Datastore> {
    const access =
      accessId(node.spec) === accessId(after.spec) ? undefined : openAccess(after.config, await deps.seal());
    if (access === undefined) return deps.connections().datastore();
    return stack.use(connectExternal(after.spec.datastore.endpoints, access));
  }

  async function updateInTurn(
    datastore: () => Promise<Datastore>,
    before: LocalNode,
    after: LocalNode,
    changes: readonly ServiceChange[],
    version: ConfigVersion,
    signal: AbortSignal,
  ): Promise<TurnOutcome> {
    const work = async (): Promise<string | undefined> => {
      const reason = await update(before, after, changes, signal);
      if (changes.some(({ action }) => action !== "restart")) return reason;
      broken = reason;
      return undefined;
    };
    // Edits by hand are not part of a refused configuration.
    const byHand = changes.every(({ action }) => action === "restart");
    const interrupts = changes.some(({ service, action }) => action !== "reload" && ofControlPlane.has(service));
    if (before.role === "control-plane" && interrupts)
      return turn.take(
        await datastore(),
        { node: before, changes, version: byHand ? undefined : version },
        work,
        signal,
      );
    const reason = await work();
    if (reason === undefined) return { kind: "done" };
    const refused = { ...version, node: before.name, reason };
    // Control planes read there what not to try again.
    if (before.role === "control-plane") await createRefusedConfig(await datastore()).write(refused, signal);
    return { kind: "refused", refused };
  }

  async function tellEdits(node: LocalNode): Promise<void> {
    const edits = await findEdits(node, services.files);
    notices.set("SettingsUnchanged", broken === undefined ? edits : { reason: "BrokenByHand", message: broken });
  }

  /** Right after a restore, the known configuration is that of the replaced data, and may not decrypt the restored Secrets. */
  function latestFor({ role, epoch = 1 }: LocalNode) {
    const known = deps.config.current();
    return role === "control-plane" && known !== undefined && known.epoch < epoch ? undefined : known;
  }

  return {
    name: "apply-config",
    reconcile: async (signal) => {
      const self = deps.active();
      // Other operations change services themselves.
      if (self === undefined || deps.isBusy()) return busyMs;
      const latest = latestFor(self.node);
      const { node } = self;
      await keepRunning(node, signal);
      if (!begun) await begin(node, signal);
      else if (node.kubernetes && (await lacksCniPlugins(paths.cniBin))) await installPlugins(signal);
      const latestNode =
        latest === undefined ? node : changeNode(node, { config: await keepEncryption(node, latest.config) });
      await using stack = new AsyncDisposableStack();
      const datastore = () => connect(node, latestNode, stack);
      const version: ConfigVersion = { revision: latest?.revision ?? 0, version: deps.version };
      if (refused?.revision !== version.revision) refused = undefined;
      // 'k8s set' with the same values clears it, for another try.
      else if (node.role === "control-plane") refused = await turn.refusedOf(await datastore(), version, signal);
      const after = refused === undefined ? latestNode : node;
      const found = await findServiceChanges(node, after, services.files);
      const changes = refused === undefined ? found : found.filter(({ action }) => action === "restart");
      const affectsDaemon =
        accessId(node.spec) !== accessId(after.spec) || node.spec.virtualIp !== after.spec.virtualIp;
      if (changes.length === 0 && !affectsDaemon) {
        if (!isDeepStrictEqual(node.config, after.config)) identity.commit({ ...self, node: after }, deps.now());
        await tellEdits(after);
        notices.set("ConfigurationApplied", refused && noticeOf({ kind: "refused", refused }, node.name));
        await turn.finish(datastore, node, signal).catch((error: unknown) => {
          log.debug({ error: errorText(error) }, "Cannot end the turn; retrying later");
        });
        return filesMs;
      }
      try {
        const outcome = await updateInTurn(datastore, node, after, changes, version, signal);
        if (outcome.kind === "refused") refused = outcome.refused;
        notices.set("ConfigurationApplied", noticeOf(outcome, node.name));
      } catch (error) {
        if (!isTaken(error)) throw error;
      }
      return againMs;
    },
  };
}

/** A rolled-back control plane drops `encrypt-secrets` when it changes the configuration, but the Secrets stay encrypted. */
async function keepEncryption({ spec }: LocalNode, config: ClusterConfig): Promise<ClusterConfig> {
  const isDropped = spec.encryptsSecrets === true && config.apiserver["encrypt-secrets"] !== true;
  if (!isDropped || !(await exists(spec.paths.encryptionConfig))) return config;
  return { ...config, apiserver: { ...config.apiserver, "encrypt-secrets": true } };
}

function noticeOf(outcome: TurnOutcome, own: string): Notice | undefined {
  switch (outcome.kind) {
    case "done":
      return undefined;
    case "waiting": {
      const message = `the latest configuration waits for other control planes: ${outcome.reason}`;
      return { reason: "Waiting", message, harmless: true };
    }
    case "refused": {
      const { node, reason } = outcome.refused;
      const where = node === own ? "this node" : node;
      const message = `the latest configuration is not in use, because a service on ${where} did not start with it: ${reason}. Correct it with 'k8s set'.`;
      return { reason: "Refused", message, harmless: true };
    }
  }
}
