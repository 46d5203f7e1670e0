import type { KubeClient } from "./kube-client.ts";
import type { Node, Pod, Resource } from "./resources.ts";

export interface NewReadiness {
  readonly status: "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
  /** Written together with the condition. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Replaces the condition Ready in place of a kubelet. Throws an error of kind "conflict" when the object has changed. */
export function setReadiness(
  kube: Pick<KubeClient, "patch">,
  resource: Resource<Node | Pod>,
  object: Node | Pod,
  { now, annotations, ...ready }: NewReadiness,
  signal: AbortSignal,
): Promise<unknown> {
  const { name = "", namespace, resourceVersion } = object.metadata ?? {};
  const others = [...(object.status?.conditions ?? [])].filter(({ type }) => type !== "Ready");
  const conditions = [...others, { type: "Ready", ...ready, lastTransitionTime: new Date(now).toISOString() }];
  const ref = { name, ...(namespace !== undefined && { namespace }), subresource: "status" };
  const metadata = { resourceVersion, ...(annotations && { annotations }) };
  return kube.patch(resource, ref, { metadata, status: { conditions } }, { signal });
}
