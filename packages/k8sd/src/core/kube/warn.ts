import { timeText } from "@k8sd/lib/time-text.ts";
import type { KubeClient } from "./kube-client.ts";
import { type Event, events, type ObjectMeta } from "./resources.ts";

/** Shows a problem of an object in `kubectl describe` and `kubectl get events`, for an hour. */
export async function warnAbout(
  about: { readonly apiVersion: string; readonly kind: string; readonly metadata?: ObjectMeta | undefined },
  { reason, message }: { readonly reason: string; readonly message: string },
  kube: KubeClient,
  { now, signal }: { readonly now: number; readonly signal: AbortSignal },
): Promise<void> {
  const { apiVersion, kind, metadata: { name = "", namespace, uid } = {} } = about;
  const at = timeText(now);
  const event: Event = {
    metadata: { namespace: namespace ?? "default", name: `${name.slice(0, maxName)}.${now.toString(16)}` },
    involvedObject: { apiVersion, kind, name, ...(namespace && { namespace }), ...(uid && { uid }) },
    type: "Warning",
    reason,
    message: message.slice(0, maxMessage),
    source: { component: "k8sd" },
    firstTimestamp: at,
    lastTimestamp: at,
  };
  await kube.create(events, event, { signal });
}

/** Kubernetes refuses longer ones. */
const maxMessage = 1024;
/** Leaves room for the time in a name of 253 characters. */
const maxName = 240;
