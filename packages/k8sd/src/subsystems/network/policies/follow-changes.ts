import { isDeepStrictEqual } from "node:util";
import type { NodeSpec } from "../../../core/components/component.ts";
import { followObjects } from "../../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type KubeObject, namespaces, networkPolicies, pods, type Resource } from "../../../core/kube/resources.ts";
import { type PodLink, readPodLinks } from "../cni/pod-links.ts";
import { watchPodResults } from "../cni/pod-results.ts";
import type { Changes } from "./plan-rules.ts";
import { type Policy, readPolicy } from "./policy.ts";
import { type Labels, type PolicyPod, policyPod, withLinks } from "./policy-pod.ts";

export interface ChangeListener {
  /** @param isUrgent false when only Pods of other nodes have changed */
  changed(isUrgent: boolean): void;
  failed(error: unknown): void;
}

/** Collects the changes of all that policies depend on, until the signal aborts. Reads Pods only from the first policy on. */
export function followChanges(
  kube: KubeClient,
  { name: node, paths }: Pick<NodeSpec, "name" | "paths">,
  { changed, failed }: ChangeListener,
  signal: AbortSignal,
) {
  const fresh = () => ({
    policies: new Map<string, Policy | undefined>(),
    pods: new Map<string, PolicyPod | undefined>(),
    namespaces: new Map<string, Labels | undefined>(),
  });
  let changes = fresh();
  const running: Promise<unknown>[] = [];
  /** How many objects of each kind there are, once it is listed. */
  const counts = new Map<Resource<KubeObject>, number>();
  /** This node's Pods as the API server has them, and their links by UID. */
  const local = new Map<string, PolicyPod>();
  let links: ReadonlyMap<string, readonly PodLink[]> = new Map();
  let hasNewLinks = true;

  /** @param take returns true for an urgent change */
  function follow<T extends KubeObject, Kept>(
    resource: Resource<T>,
    reduce: (object: T) => Kept | undefined,
    take: (key: string, kept: Kept | undefined) => boolean,
  ): void {
    const seen = (objects: ReadonlyMap<string, Kept>, keys: readonly string[]): void => {
      const urgent = keys.filter((key) => take(key, objects.get(key)));
      changed(urgent.length > 0 || !counts.has(resource));
      counts.set(resource, objects.size);
    };
    running.push(followObjects(kube, resource, reduce, seen, signal).catch(failed));
  }

  function followPods(): void {
    const relevant = (pod: PolicyPod | undefined) => (pod?.node === node || pod?.addresses.length ? pod : undefined);
    follow(
      pods,
      (pod) => relevant(policyPod(pod)),
      (key, pod) => {
        changes.pods.set(key, pod);
        if (pod?.node === node) local.set(key, pod);
        else local.delete(key);
        return local.has(key);
      },
    );
    follow(
      namespaces,
      ({ metadata }) => metadata?.labels ?? {},
      (key, labels) => changes.namespaces.set(key.slice(1), labels).size > 0,
    );
  }

  async function readLinks(): Promise<void> {
    // First, because files may change while they are read.
    hasNewLinks = false;
    const before = links;
    links = Map.groupBy(await readPodLinks(paths), ({ uid }) => uid);
    for (const [key, pod] of local) {
      if (!isDeepStrictEqual(links.get(pod.uid), before.get(pod.uid))) changes.pods.set(key, pod);
    }
  }

  follow(networkPolicies, readPolicy, (key, policy) => changes.policies.set(key, policy).size > 0);

  return {
    /** Undefined until the policies are known. */
    hasPolicies: (): boolean | undefined =>
      counts.has(networkPolicies) ? counts.get(networkPolicies) !== 0 : undefined,
    readsPods: (): boolean => running.length > 1,

    /** @returns the changes since the last call; undefined until all objects are known */
    take: async (): Promise<Changes | undefined> => {
      if (running.length === 1) {
        await watchPodResults(paths, signal, () => {
          hasNewLinks = true;
          changed(true);
        });
        followPods();
      }
      if (counts.size < running.length) return undefined;
      if (hasNewLinks) await readLinks();
      const taken = changes;
      changes = fresh();
      for (const [key, pod] of local) if (taken.pods.has(key)) taken.pods.set(key, withLinks(pod, links.get(pod.uid)));
      return taken;
    },

    /** Resolves when all requests have ended after the signal. */
    ended: () => Promise.all(running),
  };
}
