import { errorText, isKind } from "@k8sd/lib/app-error.ts";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { followObjects } from "../../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type KubeObject, namespaces, networkPolicies, pods, type Resource } from "../../../core/kube/resources.ts";
import type { Notice, Notices } from "../../../core/node/notices.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { type PodLink, readPodLinks } from "../cni/pod-links.ts";
import { watchPodResults } from "../cni/pod-results.ts";
import { explainNftError } from "../firewall/nft-table.ts";
import { type PolicyFacts, type PolicyPod, policyPod } from "./policy-rules.ts";
import { createPolicyTable, type RefusedPolicy, type Unapplied } from "./policy-table.ts";

export interface NetworkPoliciesDeps {
  readonly host: Pick<Host, "run">;
  readonly notices: Pick<Notices, "set">;
  /** The API server as a user that may read policies, Pods and Namespaces. */
  readonly kube: () => Promise<KubeClient>;
}

/** Restarting a firewall removes the rules, so they are checked again. */
const checkMs = 10_000;
/** Many Pods change together. */
const gatherMs = 50;
/** Until a control plane has allowed the node to read the policies, and after its API server was away. */
const retryMs = 1_000;
/** A new cluster allows it within seconds. Afterwards Pods that were closed at the start of the machine are opened. */
const patienceMs = 120_000;
const condition = "NetworkPoliciesApplied";

type Copies = { -readonly [K in keyof PolicyFacts]?: PolicyFacts[K] };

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

  async function write(facts: PolicyFacts, signal: AbortSignal): Promise<void> {
    try {
      notices.set(condition, noticeOf(await table.write(facts, signal)));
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
    const copies: Copies = {};
    const following: Promise<void>[] = [];
    let changed = Promise.withResolvers<void>();
    /** Of this node's Pods, by their UID. */
    let links: ReadonlyMap<string, readonly PodLink[]> = new Map();
    let hasNewAddresses = true;
    const follow = <T extends KubeObject, Kept>(
      resource: Resource<T>,
      reduce: (object: T) => Kept | undefined,
      take: (objects: ReadonlyMap<string, Kept>) => void,
    ): void => {
      const seen = (objects: ReadonlyMap<string, Kept>): void => {
        take(objects);
        changed.resolve();
      };
      following.push(followObjects(kube, resource, reduce, seen, until).catch((error) => ended.abort(error)));
    };
    follow(
      networkPolicies,
      ({ metadata = {}, spec: rules = {} }) => ({
        metadata: { namespace: metadata.namespace ?? "", name: metadata.name ?? "" },
        spec: rules,
      }),
      (found) => {
        copies.policies = [...found.values()];
        hasPolicies = found.size > 0;
      },
    );
    try {
      for (;;) {
        const { policies, pods: found, namespaces: labels } = copies;
        if (policies?.length === 0) {
          await clear(until);
          // Begins anew, without the Pods.
          if (following.length > 1) return;
        } else if (policies !== undefined && following.length === 1) {
          await watchPodResults(spec().paths, until, () => {
            hasNewAddresses = true;
            changed.resolve();
          });
          follow(pods, policyPod, (all) => {
            copies.pods = [...all.values()];
          });
          follow(
            namespaces,
            ({ metadata }) => ({ name: metadata?.name ?? "", labels: metadata?.labels ?? {} }),
            (all) => {
              copies.namespaces = new Map([...all.values()].map(({ name, labels: own }) => [name, own]));
            },
          );
        } else if (policies !== undefined && found !== undefined && labels !== undefined) {
          if (hasNewAddresses) {
            // First, because files may change while they are read.
            hasNewAddresses = false;
            links = Map.groupBy(await readPodLinks(spec().paths), ({ uid }) => uid);
          }
          const current = found.map((pod) => withLinks(pod, links.get(pod.uid)));
          await write({ policies, pods: current, namespaces: labels }, until);
        }
        await Promise.race([changed.promise, sleep(checkMs, until)]);
        await sleep(gatherMs, until);
        changed = Promise.withResolvers();
      }
    } finally {
      ended.abort();
      await Promise.all(following);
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

function withLinks(pod: PolicyPod, links: readonly PodLink[] | undefined): PolicyPod {
  if (links === undefined) return pod;
  const addresses = [...new Set(links.flatMap((link) => link.addresses))];
  return { ...pod, addresses, interfaces: links.flatMap(({ port }) => port ?? []) };
}

function noticeOf({ refused, broadcasts }: Unapplied): Notice | undefined {
  if (broadcasts === undefined) return refused.length > 0 ? refusedNotice(refused) : undefined;
  const message = `On this node, NetworkPolicies do not apply to the broadcasts that Pods receive: ${broadcasts}`;
  return { reason: "BroadcastsPass", message };
}

function notApplied(explanation: string): Notice {
  return { reason: "NotApplied", message: `NetworkPolicies are not applied on this node: ${explanation}` };
}

function refusedNotice(refused: readonly RefusedPolicy[]): Notice {
  const list = excerpt(refused.map(({ name, reason }) => `${name} (${excerpt(reason, 200)})`).join(", "));
  const message = `On this node, these NetworkPolicies allow nothing, because their rules cannot be applied: ${list}. Change them. All others are in effect.`;
  // The Pods stay isolated, and the author of one policy must not be able to make nodes unready.
  return { reason: "PolicyRefused", message, harmless: true };
}
