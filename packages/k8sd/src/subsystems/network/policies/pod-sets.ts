import type { Pause } from "@k8sd/lib/time-slices.ts";
import type { Labels, PolicyPod } from "./policy-pod.ts";
import type { NamedSet, Ruleset } from "./ruleset.ts";

/** Defines a named set whose elements come from Pods. */
export interface PodSet {
  readonly name: string;
  readonly type: string;
  covers(namespace: string, labels: Labels): boolean;
  /** For a Pod of a namespace that the set covers. */
  elementsOf(pod: PolicyPod): readonly string[];
}

interface FilledSet extends NamedSet {
  readonly definition: PodSet;
  /** With the number of Pods, because an address may pass to a new Pod before the old one is deleted. */
  readonly elements: Map<string, number>;
}

/** Keeps the elements of sets current. A change of a Pod costs one comparison for each set, however many Pods there are. */
export function createPodSets() {
  /** By namespace and key. */
  const pods = new Map<string, Map<string, PolicyPod>>();
  const namespaces = new Map<string, Labels>();
  const sets = new Map<string, FilledSet>();
  let moved = new Map<NamedSet, Map<string, boolean>>();

  const covers = ({ definition }: FilledSet, namespace: string): boolean =>
    definition.covers(namespace, namespaces.get(namespace) ?? {});

  function count(set: FilledSet, pod: PolicyPod | undefined, step: 1 | -1): void {
    for (const element of pod === undefined ? [] : set.definition.elementsOf(pod)) {
      const before = set.elements.get(element) ?? 0;
      if (before + step === 0) set.elements.delete(element);
      else set.elements.set(element, before + step);
      if (before > 0 && before + step > 0) continue;
      const changes = moved.get(set) ?? new Map<string, boolean>();
      moved.set(set, changes);
      // Two changes of an element cancel each other.
      if (!changes.delete(element)) changes.set(element, step > 0);
    }
  }

  return {
    /** @param key NAMESPACE/NAME */
    setPod: (key: string, pod: PolicyPod | undefined): void => {
      const namespace = key.slice(0, key.indexOf("/"));
      const neighbours = pods.get(namespace) ?? new Map<string, PolicyPod>();
      const old = neighbours.get(key);
      if (old === pod) return;
      for (const set of sets.values()) {
        if (!covers(set, namespace)) continue;
        count(set, pod, 1);
        count(set, old, -1);
      }
      if (pod === undefined) neighbours.delete(key);
      else neighbours.set(key, pod);
      if (neighbours.size === 0) pods.delete(namespace);
      else pods.set(namespace, neighbours);
    },

    setNamespace: async (name: string, labels: Labels | undefined, pause: Pause): Promise<void> => {
      for (const set of sets.values()) {
        const isCovered = set.definition.covers(name, labels ?? {});
        if (isCovered === covers(set, name)) continue;
        for (const pod of pods.get(name)?.values() ?? []) count(set, pod, isCovered ? 1 : -1);
        await pause();
      }
      if (labels === undefined) namespaces.delete(name);
      else namespaces.set(name, labels);
    },

    /** Fills the set at its first use. */
    use: async (definition: PodSet, pause: Pause): Promise<NamedSet> => {
      const known = sets.get(definition.name);
      if (known !== undefined) return known;
      const set: FilledSet = { definition, type: definition.type, elements: new Map() };
      for (const [namespace, all] of pods) {
        if (!covers(set, namespace)) continue;
        for (const pod of all.values()) count(set, pod, 1);
        await pause();
      }
      moved.delete(set);
      sets.set(definition.name, set);
      return set;
    },

    /** Forgets all other sets. @returns the changes since the last call */
    keepOnly: (used: Ruleset["sets"]): Ruleset["moved"] => {
      for (const name of sets.keys()) if (!used.has(name)) sets.delete(name);
      const result = moved;
      moved = new Map();
      return result;
    },
  };
}
