import { isKind } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { stoppedAnnotation } from "../../core/kube/node-readiness.ts";
import { type Node, nodes, type Pod, pods, type Resource } from "../../core/kube/resources.ts";
import { type NewReadiness, setReadiness } from "../../core/kube/set-readiness.ts";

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
  const notReady = { status: "False", reason: "Stopped", message, now } as const;

  async function markNotReady(
    resource: Resource<Node | Pod>,
    object: Node | Pod,
    changes: Pick<NewReadiness, "annotations"> = {},
  ): Promise<void> {
    const { name = "", namespace } = object.metadata ?? {};
    const ref = { name, ...(namespace === undefined ? {} : { namespace }) };
    try {
      await setReadiness(kube, resource, object, { ...notReady, ...changes }, signal);
    } catch (error) {
      if (isKind(error, "conflict")) return markNotReady(resource, await kube.get(resource, ref, { signal }), changes);
      if (!isKind(error, "not-found")) throw error;
    }
  }

  await markNotReady(nodes, await kube.get(nodes, { name }, { signal }), {
    annotations: { [stoppedAnnotation]: new Date(now).toISOString() },
  });
  const { items } = await kube.list(pods, { signal, fieldSelector: `spec.nodeName=${name},status.phase=Running` });
  await Promise.all(items.map((pod) => markNotReady(pods, pod)));
}
