import { createAlarm } from "@k8sd/lib/alarm.ts";
import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Notice, Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { explainNftError } from "../firewall/nft-table.ts";
import { followChanges } from "./follow-changes.ts";
import { createPolicyTable, type Unapplied } from "./policy-table.ts";

export interface NetworkPoliciesDeps {
  readonly host: Pick<Host, "run">;
  readonly notices: Pick<Notices, "set">;
  /** The API server as a user that may read policies, Pods and Namespaces. */
  readonly kube: () => Promise<KubeClient>;
}

/** Restarting a firewall removes the rules, so they are checked again. */
const checkMs = 10_000;
/** Many objects change together. */
const gatherMs = 20;
/** Between two runs of nft for the Pods of other nodes, which never rest in a large cluster. */
const restMs = 500;
/** Until a control plane has allowed the node to read the policies, and after its API server was away. */
const retryMs = 1_000;
/** A new cluster allows it within seconds. Afterwards Pods that were closed at the start of the machine are opened. */
const patienceMs = 120_000;
const condition = "NetworkPoliciesApplied";

/**
 * Keeps the rules of NetworkPolicies for the Pods of this node in the kernel, where they also work while k8sd or the API server is down.
 * Reads Pods only while there are policies.
 */
export function enforcePolicies(
  spec: () => Pick<NodeSpec, "name" | "paths" | "network">,
  deps: NetworkPoliciesDeps,
): Controller {
  const { host, notices } = deps;
  const table = createPolicyTable(spec, host);
  /** True from the start of the machine until the policies are known. */
  let isClosed: boolean | undefined;
  /** False until this node knows of a policy. */
  let hasPolicies = false;
  let failingSince: number | undefined;
  /** An error that the notice tells already. */
  let told: unknown;

  async function report(writing: Promise<Unapplied>, signal: AbortSignal): Promise<void> {
    try {
      notices.set(condition, noticeOf(await writing));
    } catch (error) {
      signal.throwIfAborted();
      notices.set(condition, notApplied(explainNftError(error)));
      told = error;
      throw error;
    }
    applied();
  }

  async function clear(signal: AbortSignal): Promise<void> {
    await table.clear(signal);
    notices.set(condition, undefined);
    applied();
  }

  function applied(): void {
    isClosed = false;
    failingSince = undefined;
  }

  /** The first time, closes Pods until there are rules. */
  async function closeAtStart(signal: AbortSignal): Promise<void> {
    if (isClosed !== undefined) return;
    isClosed = await table.close(signal).catch(() => {
      signal.throwIfAborted();
      // The first policies tell what is wrong with the program.
      return false;
    });
    hasPolicies = isClosed;
  }

  async function keep(kube: KubeClient, signal: AbortSignal): Promise<void> {
    const ended = new AbortController();
    const until = AbortSignal.any([signal, ended.signal]);
    const alarm = createAlarm();
    let [writtenAt, checkAt] = [0, 0];
    const changed = (isUrgent: boolean): void =>
      alarm.ringAt(Math.max(performance.now() + gatherMs, isUrgent ? 0 : writtenAt + restMs));
    const objects = followChanges(kube, spec(), { changed, failed: (error) => ended.abort(error) }, until);
    const write = table.begin();
    try {
      for (;;) {
        await alarm.wait(until);
        if (objects.hasPolicies() === false) {
          await clear(until);
          // Begins anew, without the Pods.
          if (objects.readsPods()) return;
          continue;
        }
        const changes = await objects.take();
        if (changes === undefined) continue;
        writtenAt = performance.now();
        // Timers may fire a little early.
        const verify = writtenAt + gatherMs >= checkAt;
        if (verify) checkAt = writtenAt + checkMs;
        await report(write(changes, verify, until), until);
        alarm.ringAt(checkAt);
      }
    } finally {
      hasPolicies = objects.hasPolicies() ?? hasPolicies;
      ended.abort();
      await objects.ended();
    }
  }

  return {
    name: "enforce-policies",
    reconcile: async (signal) => {
      await closeAtStart(signal);
      try {
        using kube = await deps.kube();
        await keep(kube, signal);
        return 0;
      } catch (error) {
        signal.throwIfAborted();
        failingSince ??= performance.now();
        const lasts = performance.now() - failingSince > patienceMs;
        if (lasts && isClosed === true) {
          await table.open(signal);
          isClosed = false;
        }
        // The rules stay as they are meanwhile, and other conditions tell of the API server.
        if (isKind(error, "unavailable") || isKind(error, "timeout")) return retryMs;
        const isForbidden = isKind(error, "forbidden");
        if (lasts && error !== told) {
          const where = isForbidden ? "the control planes" : "this node";
          const notice = notApplied(`${errorText(error)}. Look at the log of k8sd on ${where}.`);
          // A cluster that is upgraded from a release without policies grants the right only after its last node.
          notices.set(condition, isForbidden && !hasPolicies ? { ...notice, harmless: true } : notice);
        }
        if (isForbidden) return retryMs;
        throw error;
      }
    },
  };
}

function noticeOf({ refused, broadcasts }: Unapplied): Notice | undefined {
  if (broadcasts === undefined) return refused.size > 0 ? refusedNotice(refused) : undefined;
  const message = `On this node, NetworkPolicies do not apply to the broadcasts that Pods receive: ${broadcasts}`;
  return { reason: "BroadcastsPass", message };
}

function notApplied(explanation: string): Notice {
  return { reason: "NotApplied", message: `NetworkPolicies are not applied on this node: ${explanation}` };
}

function refusedNotice(refused: Unapplied["refused"]): Notice {
  const list = excerpt(
    [...refused].map(([{ namespace, name }, reason]) => `${namespace}/${name} (${excerpt(reason, 200)})`).join(", "),
  );
  const message = `On this node, these NetworkPolicies allow nothing, because their rules cannot be applied: ${list}. Change them. All others are in effect.`;
  // The Pods stay isolated, and the author of one policy must not be able to make nodes unready.
  return { reason: "PolicyRefused", message, harmless: true };
}
