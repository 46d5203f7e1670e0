import type { ConfigDifference, UpdateClusterConfigResponse } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { configDifferences } from "../../../core/config/differences.ts";
import { isEncrypted } from "../../../core/config/encryption.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { refuseOtherType } from "../../../core/config/user-facing.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { createRefusedConfig } from "../../../core/ledger/refused-config.ts";
import type { Connections } from "../../../core/node/connections.ts";
import { connectExternal } from "../../../core/node/datastore-access.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { changeNode } from "../../../core/node/spec.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import { type Actor, recordAudit } from "../../../core/node-db/record-audit.ts";
import { oncePerRequest } from "../../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../../core/operations/runner.ts";
import { startWhenIdle } from "../../../core/operations/start-when-idle.ts";
import { sealAccess } from "../../../core/secrets/datastore-access.ts";
import type { Seal } from "../../../core/secrets/seal.ts";
import { findOidcFault } from "../../auth/check-oidc.ts";
import { refuseEncryption } from "../../network/refuse-encryption.ts";
import { type CheckDeps, refuseUnusableAddresses } from "../../virtual-ip/check-addresses.ts";
import {
  checkAccess,
  checkGiven,
  checkServers,
  readExternalAccess,
  refused,
  splitAccess,
  withAccess,
} from "./external-datastore.ts";
import { nextConfig, type RequestedChange } from "./next-config.ts";
import { planConfigure } from "./plan.ts";

export interface ConfigureOrder extends RequestedChange {
  /** Report what would change, without changing it. */
  readonly dryRun: boolean;
  /** 0 = `usualTimeoutMs`. */
  readonly timeoutMs: number;
}

/** Effect of a configuration on one node. */
export interface NodeEffect {
  readonly node: string;
  /** Written or removed. */
  readonly files: readonly string[];
  /** Restarted, started or stopped. */
  readonly services: readonly string[];
}

export interface ConfigureDeps extends CheckDeps {
  readonly runner: Pick<Runner, "find" | "start">;
  readonly connections: () => Connections;
  readonly seal: () => Promise<Seal>;
  readonly audit: Pick<Audit, "record">;
  readonly now: () => number;
}

/** The one secret in the configuration. A preview shows that it changes. */
const secretKey = "datastore.client-key";
/** A change takes milliseconds, but may have to wait for another operation on this node. */
const usualTimeoutMs = 60_000;
const ceilingMs = 3_600_000;

/** Changes the cluster's configuration. A request that changes nothing starts no operation. */
export function createConfigure(
  deps: ConfigureDeps,
  effectsOf: (config: ClusterConfig) => Promise<readonly NodeEffect[]>,
) {
  /** When the certificates in use are not valid any more, the datastore is read with the new ones. */
  async function readConfig(
    change: ClusterConfig,
    self: LocalNode,
    seal: Seal,
    signal: AbortSignal,
  ): Promise<ClusterConfig> {
    const read = async (datastore: Datastore): Promise<ClusterConfig> => {
      const config = await createLedger(datastore).config(signal);
      if (config !== undefined) return config;
      throw new AppError("not-found", "cannot change the configuration: no cluster is recorded");
    };
    try {
      return await read(await deps.connections().datastore());
    } catch (error) {
      signal.throwIfAborted();
      const known = await readExternalAccess(self.config, self, seal);
      const { given } = splitAccess(change, known);
      if (self.spec.datastore.engine !== "external" || Object.keys(given).length === 0) throw error;
      await using datastore = connectExternal(self.spec.datastore.endpoints, { ...known, ...given });
      return await read(datastore).catch((again: unknown) => {
        throw refused("certificates", `the datastore does not answer with the new ones: ${errorText(again)}`);
      });
    }
  }

  async function changed(order: ConfigureOrder, signal: AbortSignal) {
    const self = deps.self();
    const seal = await deps.seal();
    const config = await readConfig(order.change, self, seal, signal);
    refuseOtherType(order.change, config);
    const known = await readExternalAccess(config, self, seal);
    const { rest, given } = splitAccess(order.change, known);
    const access = { ...known, ...given };
    const [first] = Object.keys(given);
    if (first !== undefined) checkGiven(first, access, self, new Date(deps.now()));
    const datastore = first === undefined ? {} : { "external-access": sealAccess(access, seal) };
    const change = { ...rest, datastore: { ...rest.datastore, ...datastore } };
    const requested = { change, edits: order.edits, force: order.force };
    const { config: next, warnings } = nextConfig(config, requested);
    if (self.kubernetes && isEncrypted(next) && !isEncrypted(config)) {
      await refuseEncryption(await deps.connections().kube(), signal);
    }
    await refuseUnusableAddresses({ before: config, after: next }, deps, signal);
    await checkServers({ before: config, after: next }, access, self, signal);
    if (first !== undefined) {
      const servers = next.datastore["external-servers"] ?? self.spec.datastore.endpoints;
      await checkAccess(servers, access, self.clusterId, signal);
    }
    const differences = configDifferences(withAccess(config, known), withAccess(next, access));
    const changesOidc = self.kubernetes && differences.some(({ key }) => key.startsWith("oidc."));
    const login = changesOidc ? await findOidcFault(changeNode(self, { config: next }).spec, signal) : undefined;
    const response = withWarning(warnings.length === 0 ? {} : { warnings: [...warnings] }, login);
    return { requested, next, differences, response, login };
  }

  async function begin(
    order: ConfigureOrder,
    { requestId, caller, until, signal }: Asked & Deadline,
  ): Promise<OperationRun> {
    const { requested, differences, response, login } = await changed(order, signal);
    if (differences.length === 0) {
      // A configuration that kept a service from starting is tried again.
      await createRefusedConfig(await deps.connections().datastore()).clear(signal);
      return { id: requestId, events: nothing(), result: Promise.resolve(response) };
    }
    const plan = planConfigure({ ...requested, until, id: requestId });
    const run = deps.runner.start(plan, { timeoutMs: Math.max(until - deps.now(), 0) });
    const details = { keys: differences.map(({ key }) => key).join(", ") };
    recordAudit(deps.audit, caller, { action: "cluster.configure", details }, run.result);
    return { ...run, result: run.result.then((result) => withWarning(result as UpdateClusterConfigResponse, login)) };
  }

  async function preview(order: ConfigureOrder, signal: AbortSignal): Promise<UpdateClusterConfigResponse> {
    const { next, differences, response } = await changed(order, signal);
    const effects = differences.length === 0 ? [] : await effectsOf(next);
    return {
      ...response,
      changes: differences.map((difference) => (difference.key === secretKey ? withoutValues(difference) : difference)),
      effects: effects.map(({ node, files, services }) => ({ node, files: [...files], services: [...services] })),
    };
  }

  const asked = oncePerRequest(deps.runner, (result) => result as UpdateClusterConfigResponse);
  return (order: ConfigureOrder, by: Asked): OperationRun<UpdateClusterConfigResponse> => {
    const timeoutMs = Math.min(order.timeoutMs || usualTimeoutMs, ceilingMs);
    const signal = AbortSignal.timeout(timeoutMs);
    const until = deps.now() + timeoutMs;
    if (order.dryRun) return { id: by.requestId, events: nothing(), result: preview(order, signal) };
    const { requestId } = by;
    return asked.run(requestId, (tell) =>
      startWhenIdle(() => begin(order, { ...by, until, signal }), { kind: "configure", requestId, signal, tell }),
    );
  };
}

function withWarning(response: UpdateClusterConfigResponse, warning: string | undefined): UpdateClusterConfigResponse {
  return warning === undefined ? response : { ...response, warnings: [...(response.warnings ?? []), warning] };
}

interface Deadline {
  readonly until: number;
  readonly signal: AbortSignal;
}

export interface Asked {
  readonly requestId: string;
  readonly caller: Actor;
}

function withoutValues({ key, old, new: next }: ConfigDifference): ConfigDifference {
  const hidden = "(not shown)";
  return { key, ...(old === undefined ? {} : { old: hidden }), ...(next === undefined ? {} : { new: hidden }) };
}

async function* nothing(): AsyncGenerator<never> {}
