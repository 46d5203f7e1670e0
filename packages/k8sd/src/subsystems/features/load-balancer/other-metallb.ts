import { AppError } from "@k8sd/lib/app-error.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { isOurs } from "../common/ownership.ts";

const deployments = resourceOf({ apiVersion: "apps/v1", kind: "Deployment" });

/** By the labels of MetalLB's manifests and of its chart. */
const selectors = ["app=metallb", "app.kubernetes.io/name=metallb"];

/** Two controllers would take the addresses of Services from each other. */
export async function refuseOtherMetallb(kube: Pick<KubeClient, "list">, signal: AbortSignal): Promise<void> {
  for (const labelSelector of selectors) {
    const { items } = await kube.list(deployments, { labelSelector, signal });
    const other = items.find((item) => !isOurs(item))?.metadata;
    if (other === undefined) continue;
    throw new AppError(
      "conflict",
      `MetalLB runs already in the Namespace ${other.namespace}, and k8sd did not deploy it`,
      {
        remedy: "Remove it, or disable load-balancer.",
      },
    );
  }
}
