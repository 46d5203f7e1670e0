import { readFile } from "node:fs/promises";
import type { NodeSpec } from "../components/component.ts";
import { type KubeconfigContent, parseKubeconfig } from "../kube/kubeconfig.ts";

/** The content of `admin.conf` for use on other machines. An empty `server` means this node's API server. */
export async function adminKubeconfig(spec: NodeSpec, server: string): Promise<KubeconfigContent> {
  const own = parseKubeconfig(await readFile(spec.paths.kubeconfig.admin, "utf8"));
  return { ...own, server: serverOf(server, spec) };
}

/** Completes the requested server with `https://`. */
function serverOf(requested: string, { k8sdAddress, securePort }: NodeSpec): string {
  if (requested === "") return `https://${k8sdAddress.slice(0, k8sdAddress.lastIndexOf(":"))}:${securePort}`;
  return requested.startsWith("http") ? requested : `https://${requested}`;
}
