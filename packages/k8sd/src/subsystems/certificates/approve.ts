import { isKind } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { certificateSigningRequests } from "../../core/kube/resources.ts";

const kinds = ["kubelet-serving", "kubelet-client", "kube-proxy-client"];

/**
 * Approves the requests of a worker's refresh with this seed. k8sd's own workers make none, because control planes sign for them
 * without an approval.
 */
export async function approveRequests(seed: bigint, kube: KubeClient, signal: AbortSignal): Promise<void> {
  for (const name of kinds.map((kind) => `k8sd-${seed}-worker-${kind}`)) {
    const found = await kube.get(certificateSigningRequests, { name }, { signal }).catch((error: unknown) => {
      if (isKind(error, "not-found")) return undefined;
      throw error;
    });
    const { conditions = [] } = found?.status ?? {};
    if (found === undefined || conditions.length > 0) continue;
    const approved = {
      type: "Approved",
      status: "True",
      reason: "ApprovedByCK8sCAPI",
      message: "approved by Cluster API",
    };
    const ref = { name, subresource: "approval" };
    await kube.patch(certificateSigningRequests, ref, { status: { conditions: [approved] } }, { signal });
  }
}
