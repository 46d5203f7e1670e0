import { poll } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "./kube-client.ts";

/** Longer than kube-apiserver needs after a boot. */
const maxWaitMs = 120_000;

/** Waits for kube-apiserver, because an interrupted operation may resume before it is ready. */
export async function awaitApiServer(
  kube: Pick<KubeClient, "raw">,
  { signal, patienceMs }: { readonly signal: AbortSignal; readonly patienceMs: number },
): Promise<void> {
  await poll((abort) => kube.raw("/readyz", { signal: abort }), {
    what: "reach kube-apiserver",
    deadlineMs: Math.ceil(Math.min(patienceMs, maxWaitMs)),
    intervalMs: 500,
    signal,
    remedy: "See 'k8s status'.",
  });
}
