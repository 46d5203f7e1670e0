import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "./kube-client.ts";
import { nodeReadiness } from "./node-readiness.ts";
import { type Node, nodes, type Pod, pods } from "./resources.ts";

export interface DrainOptions {
  readonly name: string;
  readonly signal: AbortSignal;
  /** Time for the Pods to end. */
  readonly timeoutMs: number;
  readonly progress: (progress: { readonly done: number; readonly of: number; readonly note?: string }) => void;
  /** False for Pods that stay. Default: none does. */
  readonly evicts?: (pod: Pod, node: Node) => boolean;
}

interface Refusal {
  readonly uid: string | undefined;
  readonly reason: string;
}

const intervalMs = 1_000;
/** Priority of `system-cluster-critical`. Other Pods may need such a Pod to end well, for example for their storage. */
const criticalPriority = 2_000_000_000;
/** Part of a removal's timeout that remains after the drain. */
const afterDrainMs = 30_000;

/** How long a removal waits for Pods that cannot be evicted. It continues without them. */
export const drainTime = (removalMs: number): number => Math.max(removalMs - afterDrainMs, removalMs / 2);

/**
 * Cordons the node and evicts its Pods as their disruption budgets allow. DaemonSet and static Pods stay. A node
 * without a running kubelet is only cordoned, because its Pods cannot end. The removal continues without Pods that
 * are left at the timeout.
 * @returns their names, with the reason of the first refused eviction
 */
export async function drain(kube: KubeClient, options: DrainOptions): Promise<readonly string[]> {
  const { name, signal, evicts = () => true } = options;
  if ((await kube.get(nodes, { name }, { signal }).catch(orMissing)) === undefined) return [];
  await kube.patch(nodes, { name }, { spec: { unschedulable: true } }, { signal });
  const begun = performance.now();
  let total = 0;
  let refusal: Refusal | undefined;
  for (;;) {
    // Also while it goes on: Kubernetes notices a machine that died just before only after forty seconds.
    const node = await kube.get(nodes, { name }, { signal }).catch(orMissing);
    if (node === undefined || !nodeReadiness(name, node).ok) return [];
    const left = (await evictable(kube, name, signal)).filter((pod) => evicts(pod, node));
    total = Math.max(total, left.length);
    options.progress({ done: total - left.length, of: total, note: left[0]?.metadata?.name ?? "no Pods are left" });
    if (left.length === 0) return [];
    if (performance.now() - begun > options.timeoutMs) {
      const names = left.map(({ metadata: { name = "", uid } = {} }) =>
        refusal !== undefined && refusal.uid === uid ? `${name} (${refusal.reason})` : name,
      );
      options.progress({ done: 0, of: left.length, note: `continuing with Pods left: ${names.join(", ")}` });
      return names;
    }
    const ordinary = left.filter(({ spec }) => (spec?.priority ?? 0) < criticalPriority);
    const refusals = await Promise.all((ordinary.length > 0 ? ordinary : left).map((pod) => evict(kube, pod, signal)));
    refusal = refusals.find((each) => each !== undefined);
    await sleep(intervalMs, signal);
  }
}

async function evictable(kube: KubeClient, nodeName: string, signal: AbortSignal): Promise<readonly Pod[]> {
  const { items } = await kube.list(pods, { fieldSelector: `spec.nodeName=${nodeName}`, signal });
  return items.filter(({ metadata, status }) => {
    // A Pod that is being deleted stays until its kubelet confirms its end, which a removed node cannot do.
    // The confirmation sets its grace period to 0. Then only finalizers keep it, which need no node.
    const awaitsKubelet = metadata?.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds !== 0;
    const over = !awaitsKubelet && (status?.phase === "Succeeded" || status?.phase === "Failed");
    const belongsToNode =
      metadata?.ownerReferences?.some(({ kind }) => kind === "DaemonSet" || kind === "Node") ?? false;
    return !over && !belongsToNode;
  });
}

async function evict(kube: KubeClient, { metadata }: Pod, signal: AbortSignal): Promise<Refusal | undefined> {
  const { name = "", namespace = "", uid } = metadata ?? {};
  try {
    await kube.evict({ namespace, name }, { signal });
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    // Refusals by a disruption budget or a webhook may be temporary, and a missing Pod needs no eviction. The drain's
    // timeout limits all attempts.
    if (!(error instanceof AppError)) throw error;
    return error.kind === "not-found" ? undefined : { uid, reason: error.message };
  }
}

function orMissing(error: unknown): undefined {
  if (isKind(error, "not-found")) return undefined;
  throw error;
}
