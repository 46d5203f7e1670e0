import type { Node, Pod } from "@k8sd/k8sd/core/kube/resources.ts";
import { fencingAnnotation, outOfService, watchdogAnnotation } from "@k8sd/k8sd/subsystems/failover/fence/marks.ts";

export interface NodeState {
  readonly name: string;
  /** Changes with the fields below. */
  version: number;
  isReady: boolean;
  hasPromise: boolean;
  fencing: string | undefined;
  isTainted: boolean;
  heartbeatAt: number;
}

export interface PodState {
  readonly uid: string;
  /** Its successors have the same name. */
  readonly name: string;
  readonly isStateful: boolean;
  readonly node: string;
  isReady: boolean;
  isTerminating: boolean;
}

/** kube-controller-manager's default. */
const silentKubeletMs = 50_000;

/** A model of the API and its controllers. At first, each node has a Pod of a Deployment and one of a StatefulSet. */
export function createKubernetes(names: readonly string[]) {
  const nodes = new Map<string, NodeState>(
    names.map((name) => [
      name,
      { name, version: 0, isReady: true, hasPromise: false, fencing: undefined, isTainted: false, heartbeatAt: 0 },
    ]),
  );
  const pods = new Map<string, PodState>();
  let created = 0;
  const create = (name: string, node: string): void => {
    const uid = String(created++);
    pods.set(uid, { uid, name, node, isStateful: name.startsWith("db"), isReady: false, isTerminating: false });
  };
  for (const node of names) for (const kind of ["web", "db"]) create(`${kind}-${node}`, node);
  const wanted = [...pods.values()].map(({ name }) => name);
  const stateOf = (name: string): NodeState => nodes.get(name) as NodeState;
  const podsOn = (name: string): readonly PodState[] => [...pods.values()].filter(({ node }) => node === name);
  const condition = (status: string) => ({
    conditions: [
      { type: "Ready", status },
      { type: "PodScheduled", status: "True" },
    ],
  });

  /** @returns false when the Node has changed since `read` */
  function change(name: string, changes: Partial<NodeState>, read?: Node): boolean {
    const state = stateOf(name);
    if (read !== undefined && read.metadata?.resourceVersion !== String(state.version)) return false;
    Object.assign(state, changes, { version: state.version + 1 });
    return true;
  }

  return {
    pods,
    stateOf,
    podsOn,
    change,

    readNode: (name: string): Node => {
      const { version, isReady, hasPromise, fencing, isTainted } = stateOf(name);
      const annotations = {
        ...(hasPromise && { [watchdogAnnotation]: "true" }),
        ...(fencing && { [fencingAnnotation]: fencing }),
      };
      return {
        metadata: { name, resourceVersion: String(version), annotations },
        spec: { taints: isTainted ? [outOfService] : [] },
        status: condition(isReady ? "True" : "Unknown"),
      };
    },

    readPods: (name: string): readonly Pod[] =>
      podsOn(name).map(({ uid, isStateful, isReady, isTerminating }) => ({
        metadata: {
          uid,
          ownerReferences: [
            {
              apiVersion: "apps/v1",
              kind: isStateful ? "StatefulSet" : "ReplicaSet",
              name: "",
              uid: "",
              controller: true,
            },
          ],
          ...(isTerminating && { deletionTimestamp: "", deletionGracePeriodSeconds: 30 }),
        },
        status: condition(isReady ? "True" : "False"),
      })),

    /** One run of the controllers and the scheduler. */
    reconcile: (now: number, pick: (nodes: readonly NodeState[]) => NodeState): void => {
      for (const node of nodes.values()) {
        if (node.isReady && now - node.heartbeatAt > silentKubeletMs) change(node.name, { isReady: false });
      }
      const usable = [...nodes.values()].filter(({ isReady, isTainted }) => isReady && !isTainted);
      const present = new Set(
        [...pods.values()].flatMap((pod) => (pod.isStateful || !pod.isTerminating ? [pod.name] : [])),
      );
      for (const name of wanted) if (!present.has(name) && usable.length > 0) create(name, pick(usable).name);
    },
  };
}

export type Kubernetes = ReturnType<typeof createKubernetes>;
