import { createDice } from "../sim/random.ts";
import { dataDisk, type Engine, isControlPlane, shapes } from "./cluster.ts";

export const faultKinds = [
  "power-cut",
  "full-disk",
  "truncated-file",
  "deleted-file",
  "killed-component",
  "stalled-disk",
  "partition",
  "changed-address",
  "clock-jump",
  "deleted-objects",
] as const;
export type FaultKind = (typeof faultKinds)[number];

export interface Fault {
  readonly kind: FaultKind;
  readonly node: string;
  /** A path, a unit, a direction, seconds or arguments of `kubectl delete`; empty for kinds without variants. */
  readonly target: string;
}

export const describeFault = ({ kind, node, target }: Fault): string =>
  `${kind} ${target} on ${node}`.replace("  ", " ");

/** Draws faults in rounds. Each round has every kind once, in a random order. */
export function drawFaults(engine: Engine, kinds: readonly FaultKind[], count: number, seed: number): readonly Fault[] {
  const dice = createDice(seed);
  let left: readonly FaultKind[] = [];
  return Array.from({ length: count }, () => {
    if (left.length === 0) left = kinds;
    const kind = dice.pick(left);
    left = left.filter((each) => each !== kind);
    const needsDatastore = kind === "full-disk" || kind === "stalled-disk";
    const node = dice.pick<string>(shapes[engine].filter((name) => !needsDatastore || isControlPlane(name)));
    return { kind, node, target: dice.pick(targetsOf(kind, node, engine)) };
  });
}

function targetsOf(kind: FaultKind, node: string, engine: Engine): readonly string[] {
  switch (kind) {
    case "truncated-file":
    case "deleted-file":
      return stateFiles(node, engine);
    case "killed-component":
      return ["k8sd", ...components(node, engine).map((name) => `k8s-${name}`)];
    case "stalled-disk":
      return [`k8s-${datastoreOf(engine)}`];
    case "partition":
      // The canary would lose the only node, which says nothing about its status.
      return [engine === "sqlite" ? "briefly" : "from-other-nodes"];
    case "clock-jump":
      return ["-3600", "-120", "120", "3600"];
    case "deleted-objects":
      return [
        `node ${node}`,
        "leases --all --namespace kube-system",
        "leases --all --namespace kube-node-lease",
        "configmaps --all --namespace kube-system",
        "service kubernetes",
        "serviceaccount default",
      ];
    case "power-cut":
    case "full-disk":
    case "changed-address":
      return [""];
  }
}

const datastoreOf = (engine: Engine): string => (engine === "etcd" ? "etcd" : "k8s-datastore");

function components(node: string, engine: Engine): readonly string[] {
  const own = isControlPlane(node)
    ? [datastoreOf(engine), "kube-apiserver", "kube-controller-manager", "kube-scheduler"]
    : ["k8s-apiserver-proxy"];
  return [...own, "containerd", "kubelet", "kube-proxy"];
}

/** Shell patterns. */
function stateFiles(node: string, engine: Engine): readonly string[] {
  const datastore =
    engine === "etcd"
      ? [`${dataDisk}/etcd/data/member/wal/*.wal`, `${dataDisk}/etcd/data/member/snap/db`]
      : [`${dataDisk}/k8s-datastore/datastore.db*`];
  return [
    ...(isControlPlane(node)
      ? [...datastore, "/etc/kubernetes/pki/apiserver.crt", "/etc/kubernetes/scheduler.conf"]
      : []),
    `${dataDisk}/k8sd/state/node.db*`,
    "/var/snap/k8s/common/args/kubelet",
    "/etc/kubernetes/kubelet.conf",
    "/etc/kubernetes/pki/kubelet.key",
    "/etc/cni/net.d/*",
    "/var/lib/kubelet/cpu_manager_state",
    "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db",
  ];
}
