import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { isApiServerReady } from "../../../core/components/kube-apiserver.ts";
import { withClusterLock } from "../../../core/ledger/lock.ts";
import { createRefusedConfig, type RefusedConfig } from "../../../core/ledger/refused-config.ts";
import { createUpgradeRecords } from "../../../core/ledger/upgrade-records.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import type { ServiceChange } from "../../../core/node/service-changes.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { createConfigTrial } from "./config-trial.ts";

export interface UpdateTurnDeps {
  readonly members: () => readonly Pick<KnownMember, "id" | "name" | "role" | "state" | "addresses">[];
}

/** Identifies the settings that all control planes get. */
export type ConfigVersion = Pick<RefusedConfig, "revision" | "version">;

export type TurnOutcome =
  | { readonly kind: "done" }
  | { readonly kind: "refused"; readonly refused: RefusedConfig }
  /** The controller tries again. */
  | { readonly kind: "waiting"; readonly reason: string };

export interface ControlPlaneUpdate {
  readonly node: LocalNode;
  readonly changes: readonly Pick<ServiceChange, "service">[];
  /** Undefined when the change does not come from the cluster's configuration. */
  readonly version: ConfigVersion | undefined;
}

/** Every call to the Kubernetes API needs these, so another control plane has to answer while they restart. */
const ofEveryCall: ReadonlySet<string> = new Set(["k8s-datastore", "etcd", "kube-apiserver"]);

const readyMs = 3_000;

function isOf<T extends ConfigVersion>({ revision, version }: ConfigVersion, record: T | undefined): record is T {
  return record?.revision === revision && record.version === version;
}

/**
 * Control planes change their services one at a time, and the API server or its datastore only while the API servers of the others are ready. A configuration
 * that failed on one of them is not tried on the next.
 */
export function createUpdateTurn({ members }: UpdateTurnDeps) {
  /** True at the start, because a crash may have left a trial. */
  let mayHaveTrial = true;

  const othersOf = (node: LocalNode) =>
    members().filter(({ id, role, state }) => id !== node.nodeId && role === "control-plane" && state === "active");

  const problemAt = (node: LocalNode, address: string, signal: AbortSignal): Promise<string | undefined> =>
    isApiServerReady(node.spec, address, withDeadline(signal, readyMs)).then(() => undefined, errorText);

  async function findUnwell(node: LocalNode, signal: AbortSignal): Promise<string | undefined> {
    if (!node.kubernetes) return undefined;
    // Restarting an API server that is down takes nothing away. Restarting an etcd member could.
    const { datastore, loopback } = node.spec;
    if (datastore.engine === "external" && (await problemAt(node, loopback, signal)) !== undefined) return undefined;
    for (const { name, addresses } of othersOf(node)) {
      const reason = await problemAt(node, addresses[0] ?? "", signal);
      if (reason !== undefined) return `the API server of ${name} is not ready: ${reason}`;
    }
    return undefined;
  }

  /** Another node restarts all of its services when it has its turn in an upgrade. */
  async function findInstallation(datastore: Datastore, node: LocalNode, signal: AbortSignal) {
    const upgrade = await createUpgradeRecords(datastore).read(signal);
    const other = upgrade?.nodes.find(({ id, state }) => state === "installing" && id !== node.nodeId);
    return other && `${other.name} installs its release`;
  }

  async function findTrial(datastore: Datastore, node: LocalNode, version: ConfigVersion, signal: AbortSignal) {
    const trial = await createConfigTrial(datastore).read(signal);
    const isOpen = isOf(version, trial) && othersOf(node).some(({ name }) => name === trial.node);
    return isOpen ? `${trial.node} is still trying it` : undefined;
  }

  const refusedOf = async (
    datastore: Datastore,
    version: ConfigVersion,
    signal: AbortSignal,
  ): Promise<RefusedConfig | undefined> => {
    const known = await createRefusedConfig(datastore).read(signal);
    return isOf(version, known) ? known : undefined;
  };

  return {
    refusedOf,

    /** Lets the other control planes continue, once this one has nothing left to change. */
    finish: async (datastore: () => Promise<Datastore>, node: LocalNode, signal: AbortSignal): Promise<void> => {
      if (!mayHaveTrial || node.role !== "control-plane" || othersOf(node).length === 0) return;
      await createConfigTrial(await datastore()).end(node.name, withDeadline(signal, readyMs));
      mayHaveTrial = false;
    },

    /**
     * Throws kind "conflict" while another control plane has its turn.
     * @param update resolves to the reason if a service did not start
     */
    take: async (
      datastore: Datastore,
      { node, changes, version }: ControlPlaneUpdate,
      update: () => Promise<string | undefined>,
      signal: AbortSignal,
    ): Promise<TurnOutcome> => {
      return withClusterLock(datastore, { name: "update", signal, waitMs: 0 }, async () => {
        const interrupts = changes.some(({ service }) => ofEveryCall.has(service));
        const isTrial = interrupts && version !== undefined && othersOf(node).length > 0;
        // Read before the refusal, which a node writes before it ends its trial.
        const trying = isTrial ? await findTrial(datastore, node, version, signal) : undefined;
        const known = version && (await refusedOf(datastore, version, signal));
        if (known !== undefined) return { kind: "refused", refused: known };
        const unwell = interrupts
          ? (trying ?? (await findInstallation(datastore, node, signal)) ?? (await findUnwell(node, signal)))
          : undefined;
        if (unwell !== undefined) return { kind: "waiting", reason: unwell };
        if (isTrial) {
          mayHaveTrial = true;
          await createConfigTrial(datastore).begin({ ...version, node: node.name }, signal);
        }
        const reason = await update();
        if (reason === undefined || version === undefined) return { kind: "done" };
        const refused = { ...version, node: node.name, reason };
        await createRefusedConfig(datastore).write(refused, signal);
        return { kind: "refused", refused };
      });
    },
  };
}
