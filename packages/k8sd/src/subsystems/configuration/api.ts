import { readFile } from "node:fs/promises";
import type { GetClusterConfigResponse } from "@k8sd/api-types";
import type { NodeSpec } from "../../core/components/component.ts";
import { toConfigResponse } from "../../core/config/user-facing.ts";
import type { Core } from "../../core/core.ts";
import { parseKubeconfig, renderKubeconfig } from "../../core/kube/kubeconfig.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { createConfigure } from "./change/configure.ts";
import { readExternalAccess, withAccess } from "./change/external-datastore.ts";
import { createPreview } from "./change/preview.ts";

export type ConfigurationApi = ReturnType<typeof createConfigurationApi>;

export function createConfigurationApi(core: Core) {
  const { self, members, host } = core;
  return {
    async clusterConfig(signal: AbortSignal): Promise<GetClusterConfigResponse> {
      const node = self();
      const config = (await createLedger(await core.connections().datastore()).config(signal)) ?? node.config;
      return toConfigResponse(withAccess(config, await readExternalAccess(config, node, await core.seal())));
    },

    /** Kind "invalid": the change is not allowed, and nothing is changed. */
    configure: createConfigure(core, createPreview({ self, members, files: host.services.files })),

    /** Returns the administrator's kubeconfig as YAML. An empty `server` means this node's API server. */
    async kubeconfig(server: string): Promise<string> {
      const { spec } = self();
      const own = parseKubeconfig(await readFile(spec.paths.kubeconfig.admin, "utf8"));
      return renderKubeconfig({ ...own, server: serverOf(server, spec) });
    },
  };
}

/** Completes the requested server with `https://`. */
function serverOf(requested: string, { k8sdAddress, securePort }: NodeSpec): string {
  if (requested === "") return `https://${k8sdAddress.slice(0, k8sdAddress.lastIndexOf(":"))}:${securePort}`;
  return requested.startsWith("http") ? requested : `https://${requested}`;
}
