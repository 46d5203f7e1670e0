import { AppError } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../host/paths.ts";
import { createKubeClient, type KubeClient } from "./kube-client.ts";
import { type KubeconfigContent, readKubeconfig } from "./kubeconfig.ts";

export type Component = "kubelet" | "proxy";

/**
 * Connects to Kubernetes with the credentials of a component, which workers have too.
 * @param server default: the component's own
 */
export async function connectAs(
  paths: Pick<Paths, "kubeconfig">,
  component: Component,
  server?: string,
): Promise<KubeClient> {
  const content = await readCredentials(paths, component);
  return createKubeClient({ ...content, server: server ?? content.server });
}

export async function readCredentials(
  paths: Pick<Paths, "kubeconfig">,
  component: Component,
): Promise<KubeconfigContent> {
  const path = paths.kubeconfig[component];
  const content = await readKubeconfig(path);
  if (content !== undefined) return content;
  throw new AppError("unavailable", `cannot connect to Kubernetes: ${path} or its certificate is missing`);
}
