import { randomUUID } from "node:crypto";
import { isKind } from "@k8sd/lib/app-error.ts";
import { assertNever } from "@k8sd/lib/assert-never.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { endpointSlices, type KubeObject, type Node, nodes, type Pod, pods } from "../../core/kube/resources.ts";
import { setReadiness } from "../../core/kube/set-readiness.ts";
import { fencedLabel, fencingAnnotation, outOfService } from "./fence/marks.ts";
import type { Step } from "./plan.ts";

export interface StepContext {
  readonly kube: Pick<KubeClient, "list" | "patch" | "delete">;
  readonly node: Node;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
  readonly signal: AbortSignal;
}

export interface Outcome {
  /** The objects that this call changed. The others had changed since they were read, mostly by another control plane. */
  readonly changed: readonly KubeObject[];
  readonly errors: readonly unknown[];
}

const reason = "NodeDead";
const message = "its kubelet has not reported since the machine stopped responding";

export async function executeStep(step: Step, context: StepContext): Promise<Outcome> {
  const { kube, node, now, signal } = context;
  const { name = "", resourceVersion } = node.metadata ?? {};
  const patchNode = (metadata: object, spec?: object): Promise<Outcome> =>
    changeEach([node], () =>
      kube.patch(nodes, { name }, { metadata: { resourceVersion, ...metadata }, spec }, { signal }),
    );
  const deletePods = (all: readonly Pod[], options: { readonly graceSeconds?: 0 }): Promise<Outcome> =>
    changeEach(all, ({ metadata: { name = "", namespace = "", resourceVersion = "" } = {} }) =>
      kube.delete(pods, { namespace, name }, { ...options, resourceVersion, signal }),
    );

  switch (step.kind) {
    case "mark-node":
      // Kubernetes taints such a Node as unreachable, and a kubelet that still runs corrects the condition.
      return changeEach([node], () =>
        setReadiness(kube, nodes, node, { status: "Unknown", reason, message, now }, signal),
      );
    case "withdraw-pods": {
      const unready = { status: "False", reason, message, now } as const;
      const { changed, errors } = await changeEach(step.pods, (pod) => setReadiness(kube, pods, pod, unready, signal));
      const failed = changed.length === 0 ? [] : await withdrawEndpoints(context).catch((error: unknown) => [error]);
      return { changed, errors: [...errors, ...failed] };
    }
    case "replace-pods":
      return deletePods(step.pods, {});
    case "begin-fencing":
      return patchNode({ annotations: { [fencingAnnotation]: randomUUID() } });
    case "taint-node":
      return patchNode({ labels: { [fencedLabel]: "true" } }, { taints: [...(node.spec?.taints ?? []), outOfService] });
    case "delete-pods":
      // Kubernetes would do the same, up to 20 s later.
      return deletePods(step.pods, { graceSeconds: 0 });
    default:
      return assertNever(step);
  }
}

/** kube-controller-manager does the same, but it takes half a minute to replace a leader that was on the dead node. */
async function withdrawEndpoints({ kube, node, signal }: StepContext): Promise<readonly unknown[]> {
  const labelSelector = "endpointslice.kubernetes.io/managed-by=endpointslice-controller.k8s.io";
  const { items } = await kube.list(endpointSlices, { labelSelector, signal, pageSize: 1_000 });
  const isThere = ({ nodeName }: { readonly nodeName?: string }): boolean => nodeName === node.metadata?.name;
  const affected = items.filter(({ endpoints }) =>
    endpoints?.some((each) => isThere(each) && each.conditions?.serving),
  );
  const { errors } = await changeEach(
    affected,
    ({ metadata: { name = "", namespace = "", resourceVersion } = {}, endpoints }) => {
      const withdrawn = endpoints?.map((each) =>
        isThere(each) ? { ...each, conditions: { ...each.conditions, ready: false, serving: false } } : each,
      );
      return kube.patch(
        endpointSlices,
        { namespace, name },
        { metadata: { resourceVersion }, endpoints: withdrawn },
        { signal },
      );
    },
  );
  return errors;
}

/** One object that a webhook protects must not keep the others. @param change resolves to false when the object is gone */
async function changeEach<T>(
  objects: readonly T[],
  change: (object: T) => Promise<unknown>,
): Promise<{ readonly changed: readonly T[]; readonly errors: readonly unknown[] }> {
  const changed: T[] = [];
  const errors: unknown[] = [];
  await Promise.all(
    objects.map(async (object) => {
      try {
        if ((await change(object)) !== false) changed.push(object);
      } catch (error) {
        if (!isKind(error, "conflict") && !isKind(error, "not-found")) errors.push(error);
      }
    }),
  );
  return { changed, errors };
}
