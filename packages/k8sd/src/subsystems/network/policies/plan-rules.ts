import { type Pause, timeSlices } from "@k8sd/lib/time-slices.ts";
import { matchesLabels } from "../../../core/kube/label-selector.ts";
import type { Hooks } from "./hooks.ts";
import { createPodSets } from "./pod-sets.ts";
import { type Direction, excessOf, noSize, type Policy, type Size, shareOf, sumOf } from "./policy.ts";
import type { Labels, PolicyPod } from "./policy-pod.ts";
import { type PolicyRules, renderPolicy } from "./policy-rules.ts";
import { type Chain, type NamedSet, nameAfter, noRules, type Ruleset } from "./ruleset.ts";

/** What has changed since the last plan. Undefined stands for a deleted object. */
export interface Changes {
  /** By NAMESPACE/NAME. */
  readonly policies?: ReadonlyMap<string, Policy | undefined>;
  readonly pods?: ReadonlyMap<string, PolicyPod | undefined>;
  /** Labels by name. */
  readonly namespaces?: ReadonlyMap<string, Labels | undefined>;
  /** More policies that must allow nothing, and the reasons. */
  readonly refused?: ReadonlyMap<Policy, string>;
}

export interface Plan extends Ruleset {
  /** Policies that isolate Pods of this node and allow nothing, and the reasons. */
  readonly refused: ReadonlyMap<Policy, string>;
  /** The own chains of each other policy. */
  readonly parts: ReadonlyMap<Policy, readonly PolicyRules[]>;
}

/** The policies of a namespace, and its Pods on this node. */
interface Namespace {
  readonly policies: Map<string, Policy>;
  readonly pods: Map<string, PolicyPod>;
  /** Holds until one of its policies changes, because finding the excess takes time. */
  readonly refused: Map<Policy, string>;
  /** Undefined after a change. */
  plan?: NamespacePlan | undefined;
}

interface NamespacePlan extends Omit<Plan, "moved"> {
  /** The chain of each Pod that a policy selects. */
  readonly isolated: Readonly<Record<Direction, ReadonlyMap<PolicyPod, string>>>;
}

/**
 * Plans one table. It plans a namespace again only after a change of its policies or of its Pods on this node; other Pods only move the
 * elements of sets. A plan has no chains when no policy applies to a Pod of this node.
 */
export function createPlanner(hooks: Hooks): (changes: Changes) => Promise<Plan> {
  const podSets = createPodSets();
  const namespaces = new Map<string, Namespace>();
  const rendered = new WeakMap<Policy, ReadonlyMap<Direction, PolicyRules>>();
  let whole: Omit<Plan, "moved"> | undefined;

  const namespaceOf = (key: string): string => key.slice(0, key.indexOf("/"));

  function edit(name: string): Namespace {
    const namespace: Namespace = namespaces.get(name) ?? { policies: new Map(), pods: new Map(), refused: new Map() };
    namespaces.set(name, namespace);
    [namespace.plan, whole] = [undefined, undefined];
    return namespace;
  }

  async function take(changes: Changes, pause: Pause): Promise<void> {
    for (const [name, labels] of changes.namespaces ?? []) await podSets.setNamespace(name, labels, pause);
    for (const [key, pod] of changes.pods ?? []) {
      const local = pod?.node === hooks.node ? pod : undefined;
      podSets.setPod(key, hooks.isLocal ? local : pod);
      const name = namespaceOf(key);
      if (local !== namespaces.get(name)?.pods.get(key)) put(edit(name).pods, key, local);
      await pause();
    }
    for (const [key, policy] of changes.policies ?? []) {
      const { policies, refused } = edit(namespaceOf(key));
      put(policies, key, policy);
      refused.clear();
    }
    for (const [policy, reason] of changes.refused ?? []) {
      if (namespaces.get(policy.namespace)?.refused.has(policy) === false)
        edit(policy.namespace).refused.set(policy, reason);
    }
  }

  async function rulesOf(policy: Policy, pause: Pause): Promise<ReadonlyMap<Direction, PolicyRules>> {
    const known = rendered.get(policy);
    if (known !== undefined) return known;
    const rules = new Map<Direction, PolicyRules>();
    for (const direction of hooks.directions) {
      if (policy.rules[direction]?.length) rules.set(direction, await renderPolicy(policy, direction, hooks, pause));
    }
    rendered.set(policy, rules);
    return rules;
  }

  /** Stops at the first limit. @returns the namespace's size with this policy, and the sets that it adds */
  async function measure(policy: Policy, before: Size, shared: Ruleset["sets"], pause: Pause) {
    let size = sumOf(before, policy.size);
    const sets = new Map<string, NamedSet>();
    const parts = excessOf(size) === undefined ? await rulesOf(policy, pause) : new Map<Direction, PolicyRules>();
    for (const definition of [...parts.values()].flatMap((part) => part.sets)) {
      if (shared.has(definition.name) || sets.has(definition.name) || excessOf(size) !== undefined) continue;
      const set = await podSets.use(definition, pause);
      sets.set(definition.name, set);
      size = sumOf(size, { addresses: set.elements.size });
    }
    return { size, sets, parts };
  }

  async function planNamespace(namespace: Namespace, pause: Pause): Promise<NamespacePlan> {
    const [chains, sets] = [new Map<string, Chain>(), new Map<string, NamedSet>()];
    const [refused, parts] = [new Map<Policy, string>(), new Map<Policy, readonly PolicyRules[]>()];
    const jumps = { ingress: new Map<PolicyPod, string[]>(), egress: new Map<PolicyPod, string[]>() };
    let size = noSize;
    // The largest policy is the one to be refused.
    const policies = [...namespace.policies.values()].sort(
      (a, b) => shareOf(a.size) - shareOf(b.size) || (a.name < b.name ? -1 : 1),
    );
    for (const policy of policies) {
      await pause();
      const selected = [...namespace.pods.values()].filter((pod) => matchesLabels(policy.podSelector, pod.labels));
      if (selected.length === 0) continue;
      const before = sumOf(size, { addresses: policy.size.rules > 0 ? selected.length : 0 });
      const own = namespace.refused.has(policy) ? undefined : await measure(policy, before, sets, pause);
      const reason = own === undefined ? namespace.refused.get(policy) : excessOf(own.size);
      if (reason !== undefined) for (const each of [refused, namespace.refused]) each.set(policy, reason);
      else if (own !== undefined) {
        size = own.size;
        parts.set(policy, [...own.parts.values()]);
        addAll(sets, own.sets);
        for (const part of own.parts.values()) addAll(chains, part.chains);
      }
      for (const direction of hooks.directions.filter((each) => policy.rules[each] !== undefined)) {
        const entry = reason === undefined ? own?.parts.get(direction)?.entry : undefined;
        for (const pod of selected) {
          if (!jumps[direction].has(pod)) jumps[direction].set(pod, []);
          if (entry !== undefined) jumps[direction].get(pod)?.push(`jump ${entry}`);
        }
      }
    }
    const isolated = { ingress: new Map<PolicyPod, string>(), egress: new Map<PolicyPod, string>() };
    for (const direction of hooks.directions) {
      for (const [pod, rules] of jumps[direction]) {
        // Most Pods of a namespace have the same policies.
        const name = nameAfter(`${direction}-pods/${pod.namespace}`, rules);
        chains.set(name, { rules: [...rules, "counter drop"] });
        isolated[direction].set(pod, name);
        await pause();
      }
    }
    return { chains, sets, refused, parts, isolated };
  }

  async function planAll(pause: Pause): Promise<Omit<Plan, "moved">> {
    const plans: NamespacePlan[] = [];
    for (const [name, namespace] of namespaces) {
      if (namespace.pods.size + namespace.policies.size === 0) namespaces.delete(name);
      if (namespace.pods.size === 0) continue;
      namespace.plan ??= await planNamespace(namespace, pause);
      plans.push(namespace.plan);
    }
    const merged = <K, V>(pick: (plan: NamespacePlan) => ReadonlyMap<K, V>): Map<K, V> =>
      plans.reduce((all, plan) => addAll(all, pick(plan)), new Map<K, V>());
    const linked = new Set(plans.length === 0 ? [] : addressesWithLinks(namespaces.values()));
    const base = hooks.directions.flatMap((direction) => {
      // The API server may still have the address of a stopped Pod that now belongs to another one.
      const current = [...merged(({ isolated }) => isolated[direction])].filter(
        ([pod]) => pod.interfaces !== undefined || !pod.addresses.some((address) => linked.has(address)),
      );
      const chain = hooks.dispatch(direction, new Map(current));
      return chain === undefined ? [] : [[direction, chain] as const];
    });
    const chains = merged((plan) => plan.chains);
    return {
      chains: base.length === 0 ? noRules.chains : addAll(chains, base),
      sets: merged(({ sets }) => sets),
      refused: merged(({ refused }) => refused),
      parts: merged(({ parts }) => parts),
    };
  }

  return async (changes) => {
    const pause = timeSlices();
    await take(changes, pause);
    whole ??= await planAll(pause);
    return { ...whole, moved: podSets.keepOnly(whole.sets) };
  };
}

function addressesWithLinks(namespaces: Iterable<Namespace>): readonly string[] {
  const pods = [...namespaces].flatMap((namespace) => [...namespace.pods.values()]);
  return pods.flatMap(({ interfaces, addresses }) => (interfaces === undefined ? [] : addresses));
}

function put<V>(map: Map<string, V>, key: string, value: V | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}

function addAll<K, V>(map: Map<K, V>, entries: Iterable<readonly [K, V]>): Map<K, V> {
  for (const [key, value] of entries) map.set(key, value);
  return map;
}
