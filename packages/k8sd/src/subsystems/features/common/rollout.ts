import { isKind } from "@k8sd/lib/app-error.ts";
import type { IDaemonSet, IDeployment } from "kubernetes-models/apps/v1";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Observed, type Pod, pods, type Resource } from "../../../core/kube/resources.ts";
import { explainPull } from "./explain-pull.ts";

export interface WorkloadRef {
  readonly kind: "Deployment" | "DaemonSet";
  readonly namespace: string;
  readonly name: string;
}

/** The status has the fields of one of the two kinds. */
type Workload = Observed<Pick<IDeployment, "spec"> & { status: Partial<IDeployment["status"] & IDaemonSet["status"]> }>;

const workloads: { readonly [K in WorkloadRef["kind"]]: Resource<Workload> } = {
  Deployment: { api: "/apis/apps/v1", plural: "deployments", namespaced: true },
  DaemonSet: { api: "/apis/apps/v1", plural: "daemonsets", namespaced: true },
};
type Reader = Pick<KubeClient, "get" | "list">;

/**
 * Explains why a workload does not run, or still runs its previous version. Some missing Pods are no problem: a node may be down.
 * @returns undefined when there is no problem
 */
export async function rolloutProblem(kube: Reader, ref: WorkloadRef, signal: AbortSignal): Promise<string | undefined> {
  const workload = await readWorkload(kube, ref, signal);
  if (workload === undefined) return `${ref.kind} ${ref.name} does not exist yet`;
  if (isRolledOut(ref.kind, workload)) return undefined;
  const labels = Object.entries(workload.spec?.selector?.matchLabels ?? {}).map((pair) => pair.join("="));
  const { namespace } = ref;
  const { items } = await kube.list(pods, { namespace, labelSelector: labels.join(","), signal });
  const problem = items.map(startProblem).find((each) => each !== undefined) ?? placementProblem(ref, workload);
  return problem ?? `${ref.name} is starting`;
}

/** A DaemonSet that fits no node has no Pod that could say so. */
function placementProblem({ name }: WorkloadRef, { metadata, spec, status }: Workload): string | undefined {
  if (status?.desiredNumberScheduled !== 0 || status.observedGeneration !== metadata?.generation) return undefined;
  const labels = Object.entries(spec?.template?.spec?.nodeSelector ?? {}).map((pair) => pair.join("="));
  return `no node can run ${name}, which needs one with the labels ${labels.join(", ")} and without taints that it does not tolerate`;
}

async function readWorkload(
  kube: Reader,
  { kind, namespace, name }: WorkloadRef,
  signal: AbortSignal,
): Promise<Workload | undefined> {
  try {
    return await kube.get(workloads[kind], { namespace, name }, { signal });
  } catch (error) {
    if (isKind(error, "not-found")) return undefined;
    throw error;
  }
}

function isRolledOut(kind: WorkloadRef["kind"], { metadata, spec, status = {} }: Workload): boolean {
  if ((status.observedGeneration ?? 0) < (metadata?.generation ?? 0)) return false;
  if (kind === "DaemonSet") {
    const { desiredNumberScheduled: wanted = 0, updatedNumberScheduled = 0, numberAvailable = 0 } = status;
    return wanted > 0 && updatedNumberScheduled >= wanted && numberAvailable > 0;
  }
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = status;
  return updatedReplicas >= (spec?.replicas ?? 1) && replicas <= updatedReplicas && availableReplicas > 0;
}

function startProblem({ status }: Pod): string | undefined {
  const scheduled = status?.conditions?.find(({ type }) => type === "PodScheduled");
  if (scheduled?.status === "False") return `no node can run its Pod: ${scheduled.message ?? ""}`;
  for (const { image, state } of status?.containerStatuses ?? []) {
    const { reason = "", message = "" } = state?.waiting ?? {};
    if (/^(ErrImagePull|ImagePullBackOff|ErrImageNeverPull)$/.test(reason)) return explainPull(image, message);
    if (reason !== "" && reason !== "ContainerCreating" && reason !== "PodInitializing") return `${reason}: ${message}`;
  }
  return undefined;
}
