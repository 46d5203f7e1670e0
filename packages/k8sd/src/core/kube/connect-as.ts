import { AppError } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../host/paths.ts";
import { createKubeClient, type KubeClient } from "./kube-client.ts";
import { readKubeconfig } from "./kubeconfig.ts";

/**
 * Connects to Kubernetes with the credentials of a component, which workers have too.
 * @param server default: the component's own
 */
export async function connectAs(
  paths: Pick<Paths, "kubeconfig">,
  component: "kubelet" | "proxy",
  server?: string,
): Promise<KubeClient> {
  const path = paths.kubeconfig[component];
  const content = await readKubeconfig(path);
  if (content !== undefined) return createKubeClient({ ...content, server: server ?? content.server });
  throw new AppError("unavailable", `cannot connect to Kubernetes: ${path} or its certificate is missing`);
}
