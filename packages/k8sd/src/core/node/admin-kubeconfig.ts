import { readFile } from "node:fs/promises";
import { apiAddressesOf } from "../config/api-addresses.ts";
import { type KubeconfigContent, parseKubeconfig, serverUrl } from "../kube/kubeconfig.ts";
import type { KnownConfig } from "./cluster-config.ts";
import type { LocalNode } from "./record.ts";

/** The content of `admin.conf` for use on other machines. An empty `server` means the cluster's address for the API, or else this node's. */
export async function adminKubeconfig(
  deps: { readonly self: () => LocalNode; readonly config: Pick<KnownConfig, "current"> },
  server: string,
): Promise<KubeconfigContent> {
  const node = deps.self();
  // Right after `k8s set`, the node has not applied the configuration yet.
  const config = deps.config.current()?.config ?? node.config;
  const own = parseKubeconfig(await readFile(node.spec.paths.kubeconfig.admin, "utf8"));
  return { ...own, server: serverOf(server, { ...node, config }) };
}

/** Completes the requested server with `https://`. */
function serverOf(requested: string, { spec, config }: Pick<LocalNode, "spec" | "config">): string {
  const {
    addresses: [own = ""],
    publicAddress = own,
    securePort,
  } = spec;
  if (requested === "") return serverUrl(apiAddressesOf(config)[0] ?? publicAddress, securePort);
  return requested.startsWith("http") ? requested : `https://${requested}`;
}
