import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { Logger } from "pino";
import { drain } from "../../core/kube/drain.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { nodes } from "../../core/kube/resources.ts";
import { isTaken, withClusterLock } from "../../core/ledger/lock.ts";
import { createUpgradeRecords, type NodeTurn, type UpgradeRecord } from "../../core/ledger/upgrade-records.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { resyncMs } from "../../core/operations/triggers.ts";
import { isSameRelease, releaseText } from "./checks/compare-versions.ts";
import { movesAway } from "./moves-away.ts";
import { findUnwell, isIdle, type NextStep, nextStep, withoutGone, withTurn } from "./next-step.ts";
import type { Candidate } from "./prepare.ts";

export interface UpgradeLeaderDeps {
  readonly datastore: () => Promise<Datastore>;
  /** Undefined in a cluster without Kubernetes. */
  readonly kube: (() => Promise<KubeClient>) | undefined;
  readonly members: (signal: AbortSignal) => Promise<readonly Candidate[]>;
  readonly notices: Pick<Notices, "set">;
  readonly log: Logger;
}

const stepMs = 1_000;
/** Then the status names the Pods that are left, and the drain continues. */
const drainMs = 30_000;

/** Gives the nodes their turns in an upgrade, while no other control plane does. */
export function leadUpgrade({ datastore, kube, members, notices, log }: UpgradeLeaderDeps): Controller {
  /** Makes the Node schedulable again, unless it is gone. */
  async function uncordon({ name }: NodeTurn, signal: AbortSignal): Promise<void> {
    const client = await kube?.();
    const found = (await client?.list(nodes, { fieldSelector: `metadata.name=${name}`, signal }))?.items ?? [];
    if (found.length > 0) await client?.patch(nodes, { name }, { spec: { unschedulable: null } }, { signal });
  }

  /** Whether Pods of this node have another one to go to, and nobody has cordoned it before. */
  async function shouldCordon(record: UpgradeRecord, { name }: NodeTurn, signal: AbortSignal): Promise<boolean> {
    const client = record.drains ? await kube?.() : undefined;
    const { items = [] } = (await client?.list(nodes, { signal })) ?? {};
    const schedulable = items.filter(({ spec }) => spec?.unschedulable !== true).map(({ metadata }) => metadata?.name);
    return schedulable.includes(name) && schedulable.length > 1;
  }

  /** @returns the Pods that are left on the node */
  async function drainNode({ name, cordoned }: NodeTurn, signal: AbortSignal): Promise<readonly string[]> {
    const client = cordoned === true ? await kube?.() : undefined;
    if (client === undefined) return [];
    return drain(client, { name, signal, timeoutMs: drainMs, progress: () => {}, evicts: movesAway });
  }

  async function change(record: UpgradeRecord, step: NextStep, signal: AbortSignal): Promise<UpgradeRecord> {
    switch (step.kind) {
      case "none":
        return record;
      case "wait":
        return { ...record, reason: step.reason };
      case "finish": {
        const others = (await members(signal)).filter(({ report }) => !isSameRelease(report?.current, record));
        const names = others.map(({ name }) => name).join(", ");
        return { ...record, phase: "done", reason: names === "" ? undefined : `${names} joined with another release` };
      }
      case "uncordon":
        await uncordon(step.node, signal);
        return withTurn(record, step.node.id, { cordoned: undefined });
      case "begin": {
        log.info({ node: step.node.name }, "A node has its turn in the upgrade");
        const cordoned = (await shouldCordon(record, step.node, signal)) || undefined;
        return withTurn({ ...record, reason: undefined }, step.node.id, { state: "draining", cordoned });
      }
      case "drain": {
        const left = await drainNode(step.node, signal);
        // Another node may have failed in the meantime.
        const unwell = findUnwell(await members(signal), step.node.id);
        if (left.length === 0 && unwell !== undefined) return { ...record, reason: unwell };
        if (left.length === 0) return withTurn({ ...record, reason: undefined }, step.node.id, { state: "installing" });
        return { ...record, reason: `the drain of ${step.node.name} waits for Pods: ${left.join(", ")}` };
      }
    }
  }

  return {
    name: "lead-upgrade",
    reconcile: async (signal) => {
      const data = await datastore();
      const records = createUpgradeRecords(data);
      const found = await records.read(signal);
      notices.set("UpgradeContinues", found?.phase === "paused" ? pausedNotice(found) : undefined);
      if (found === undefined || isIdle(found)) return resyncMs;
      const takeStep = async (abort: AbortSignal): Promise<void> => {
        const [stored, candidates] = [await records.read(abort), await members(abort)];
        if (stored === undefined) return;
        const record = withoutGone(stored, candidates);
        const after = await change(record, nextStep(record, candidates), abort);
        // An abort or a node's report in the meantime counts more. The next round decides again.
        const write = (during: AbortSignal) =>
          records.change((latest) => (isSame(latest, stored) ? after : latest), during);
        if (installing(after) === installing(record)) await write(abort);
        // Control planes change their settings under this lock, and none of them may be restarting now.
        else await withClusterLock(data, { name: "update", signal: abort, waitMs: 0 }, write);
      };
      await withClusterLock(data, { name: "lead-upgrade", signal, waitMs: 0 }, takeStep).catch((error: unknown) => {
        if (!isTaken(error)) throw error;
      });
      return stepMs;
    },
  };
}

/** The cluster has nodes of two releases until somebody remembers the pause. */
const pausedNotice = (upgrade: UpgradeRecord): Notice => ({
  reason: "Paused",
  harmless: true,
  message: `the upgrade to ${releaseText(upgrade)} is paused: continue it with 'k8s upgrade resume'`,
});

const installing = ({ nodes }: UpgradeRecord): string | undefined =>
  nodes.find(({ state }) => state === "installing")?.id;

const isSame = (a: UpgradeRecord | undefined, b: UpgradeRecord): boolean => JSON.stringify(a) === JSON.stringify(b);
