import { AppError } from "@k8sd/lib/app-error.ts";
import type { KubeClient } from "../kube/kube-client.ts";
import type { NodeContext } from "./context.ts";

/** Returns this node's Kubernetes client. @param doing completes "cannot …" in a cluster without Kubernetes */
export async function requireKubernetes(
  { member, connections }: Pick<NodeContext, "member" | "connections">,
  doing: string,
): Promise<KubeClient> {
  if (!member().node.kubernetes)
    throw new AppError("conflict", `cannot ${doing}: this cluster runs without Kubernetes`);
  return connections().kube();
}
