import type { KubeClient } from "../../core/kube/kube-client.ts";
import { nodes } from "../../core/kube/resources.ts";

/** Kubernetes stops all Pods that do not tolerate it, and starts none. It stays at the Node over restarts. */
const taint = { key: "k8sd/workloads-disabled", effect: "NoExecute" } as const;

/** Stops the workloads of a node, or lets them run again. A node that somebody else has cordoned stays so. */
export async function applyDisabledWorkloads(
  kube: Pick<KubeClient, "get" | "patch">,
  name: string,
  disabled: boolean,
  signal: AbortSignal,
): Promise<void> {
  const { metadata, spec } = await kube.get(nodes, { name }, { signal });
  const taints = spec?.taints ?? [];
  const others = taints.filter(({ key }) => key !== taint.key);
  if (others.length < taints.length === disabled) return;
  const change = { taints: disabled ? [...others, taint] : others };
  // The list is replaced as a whole, so it must still be the one that was read.
  const unchanged = metadata?.resourceVersion === undefined ? {} : { resourceVersion: metadata.resourceVersion };
  await kube.patch(nodes, { name }, { metadata: unchanged, spec: change }, { signal });
}
