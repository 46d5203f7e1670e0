import { isKind } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { stoppedAnnotation } from "../../core/kube/node-readiness.ts";
import { type Node, nodes, type Pod, pods, type Resource } from "../../core/kube/resources.ts";

/** The cluster may be down, which must not keep a node from stopping. */
const informMs = 15_000;
const message = "its kubelet has not reported since 'k8s stop'";

/**
 * Marks the Node as stopped, and it and its Pods as not ready, so that Services stop sending requests to them. Kubernetes does
 * that only for the Pods of a node that goes silent while it is ready. Call it after kubelet has stopped.
 */
export async function informCluster(
  name: string,
  kube: Pick<KubeClient, "get" | "list" | "patch">,
  now: number,
  abort: AbortSignal,
): Promise<void> {
  const signal = withDeadline(abort, informMs);
  const at = new Date(now).toISOString();
  const notReady = { type: "Ready", status: "False", reason: "Stopped", message, lastTransitionTime: at };

  async function markNotReady(resource: Resource<Node | Pod>, object: Node | Pod, changes: object = {}): Promise<void> {
    const { name = "", namespace, resourceVersion } = object.metadata ?? {};
    const ref = { name, ...(namespace === undefined ? {} : { namespace }) };
    const others = [...(object.status?.conditions ?? [])].filter(({ type }) => type !== "Ready");
    const patch = { metadata: { resourceVersion, ...changes }, status: { conditions: [...others, notReady] } };
    try {
      await kube.patch(resource, { ...ref, subresource: "status" }, patch, { signal });
    } catch (error) {
      if (isKind(error, "conflict")) return markNotReady(resource, await kube.get(resource, ref, { signal }), changes);
      if (!isKind(error, "not-found")) throw error;
    }
  }

  await markNotReady(nodes, await kube.get(nodes, { name }, { signal }), { annotations: { [stoppedAnnotation]: at } });
  const { items } = await kube.list(pods, { signal, fieldSelector: `spec.nodeName=${name},status.phase=Running` });
  await Promise.all(items.map((pod) => markNotReady(pods, pod)));
}
