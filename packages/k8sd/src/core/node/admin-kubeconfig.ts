import { readFile } from "node:fs/promises";
import { type KubeconfigContent, parseKubeconfig, serverUrl } from "../kube/kubeconfig.ts";
import type { LocalNode } from "./record.ts";

/** The content of `admin.conf` for use on other machines. An empty `server` means this node's API server. */
export async function adminKubeconfig(spec: LocalNode["spec"], server: string): Promise<KubeconfigContent> {
  const own = parseKubeconfig(await readFile(spec.paths.kubeconfig.admin, "utf8"));
  return { ...own, server: serverOf(server, spec) };
}

/** Completes the requested server with `https://`. */
function serverOf(
  requested: string,
  { addresses: [own = ""], publicAddress = own, securePort }: LocalNode["spec"],
): string {
  if (requested === "") return serverUrl(publicAddress, securePort);
  return requested.startsWith("http") ? requested : `https://${requested}`;
}
