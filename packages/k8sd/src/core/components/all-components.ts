import type { ComponentSpec, NodeSpec } from "./component.ts";
import { containerd } from "./containerd.ts";
import { etcd } from "./etcd.ts";
import { k8sApiserverProxy } from "./k8s-apiserver-proxy.ts";
import { k8sDatastore } from "./k8s-datastore.ts";
import { k8sFence } from "./k8s-fence.ts";
import { kubeApiserver } from "./kube-apiserver.ts";
import { kubeControllerManager } from "./kube-controller-manager.ts";
import { kubeProxy } from "./kube-proxy.ts";
import { kubeScheduler } from "./kube-scheduler.ts";
import { kubelet } from "./kubelet.ts";

/** All processes that k8sd manages, in start order. They stop in reverse order. */
export const allComponents: readonly ComponentSpec[] = [
  k8sDatastore,
  etcd,
  containerd,
  kubeApiserver,
  k8sApiserverProxy,
  kubeControllerManager,
  kubeScheduler,
  k8sFence,
  kubelet,
  kubeProxy,
];

/** The components of this node, in start order. */
export function enabledComponents(node: NodeSpec): readonly ComponentSpec[] {
  return allComponents.filter((component) => component.wanted(node));
}
