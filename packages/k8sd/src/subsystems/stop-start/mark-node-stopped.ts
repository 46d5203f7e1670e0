import { isKind } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { stoppedAnnotation } from "../../core/kube/node-readiness.ts";
import { nodes } from "../../core/kube/resources.ts";

/** The cluster may be down, which must not keep a node from stopping. */
const informMs = 10_000;

/** Marks the Node as stopped and not ready, so that Services stop sending requests to its Pods. Call it after kubelet has stopped. */
export async function markNodeStopped(
  name: string,
  kube: Pick<KubeClient, "get" | "patch">,
  now: number,
  abort: AbortSignal,
): Promise<void> {
  const signal = withDeadline(abort, informMs);
  const at = new Date(now).toISOString();
  const message = "its kubelet has not reported since 'k8s stop'";
  const notReady = {
    type: "Ready",
    status: "False",
    reason: "Stopped",
    message,
    lastHeartbeatTime: at,
    lastTransitionTime: at,
  };
  for (;;) {
    const { metadata, status } = await kube.get(nodes, { name }, { signal });
    const patch = {
      metadata: { resourceVersion: metadata?.resourceVersion, annotations: { [stoppedAnnotation]: at } },
      status: { conditions: [...(status?.conditions ?? []).filter(({ type }) => type !== "Ready"), notReady] },
    };
    try {
      return void (await kube.patch(nodes, { name, subresource: "status" }, patch, { signal }));
    } catch (error) {
      if (!isKind(error, "conflict")) throw error;
    }
  }
}
