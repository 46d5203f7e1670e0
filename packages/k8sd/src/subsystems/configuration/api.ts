import type { GetClusterConfigResponse } from "@k8sd/api-types";
import { toConfigResponse } from "../../core/config/user-facing.ts";
import type { Core } from "../../core/core.ts";
import { renderKubeconfig } from "../../core/kube/kubeconfig.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { adminKubeconfig } from "../../core/node/admin-kubeconfig.ts";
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

    /** Returns the administrator's kubeconfig as YAML. An empty `server` means the default one. */
    async kubeconfig(server: string): Promise<string> {
      return renderKubeconfig(await adminKubeconfig(core, server));
    },
  };
}
