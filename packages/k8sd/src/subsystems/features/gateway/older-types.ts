import { AppError } from "@k8sd/lib/app-error.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { CustomResourceDefinition, Resource } from "../../../core/kube/resources.ts";

const definitions: Resource<CustomResourceDefinition> = resourceOf({
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
});

/** Traefik waits for this version without end, and serves no Gateway meanwhile. */
const needed = { name: "tlsroutes.gateway.networking.k8s.io", version: "v1" };

/** The types stay as users installed them, because another gateway may need them. */
export async function refuseOlderTypes(kube: Pick<KubeClient, "list">, signal: AbortSignal): Promise<void> {
  const fieldSelector = `metadata.name=${needed.name}`;
  const { items } = await kube.list(definitions, { fieldSelector, signal });
  const versions = items.find(({ metadata }) => metadata?.name === needed.name)?.spec?.versions;
  if (versions === undefined || versions.some(({ name, served }) => name === needed.version && served !== false))
    return;
  throw new AppError("conflict", "the cluster has the types of an older Gateway API", {
    remedy: "Update them to Gateway API 1.5 or newer, or disable gateway.",
  });
}
