import type { Core } from "../../core/core.ts";
import type { Ledger } from "../../core/ledger/ledger.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { storedFields } from "../../core/node/stored-node.ts";
import { operation } from "../../core/operations/operation.ts";
import { storedAsIs } from "../../core/operations/plan.ts";
import { wokenBy } from "../../core/operations/triggers.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import type { ConfigurationApi } from "./api.ts";
import { createConfigurationApi } from "./api.ts";
import { applyConfig } from "./apply/apply-config.ts";
import { createUpdateExecutors } from "./apply/executors.ts";
import { updateOperation } from "./apply/plan.ts";
import { createConfigureExecutors } from "./change/executors.ts";
import { configureOperation } from "./change/plan.ts";
import { labelNodes } from "./label-nodes.ts";
import { labelOwnNode } from "./label-own-node.ts";
import { noteIgnoredSettings } from "./note-ignored-settings.ts";
import { publishConfigMap } from "./publish-config-map.ts";
import { configurationRoutes } from "./routes.ts";

/** `change` stores a new configuration for the cluster, and `apply` brings this node's services to it. */
export function createConfiguration(core: Core): Subsystem & { readonly api: ConfigurationApi } {
  const { config, members, seal, versions } = core;
  const api = createConfigurationApi(core);
  return {
    api,
    routes: configurationRoutes(api),
    operations: [
      operation(configureOperation, {
        input: storedAsIs(),
        executors: createConfigureExecutors(core),
        usesMember: true,
      }),
      operation(updateOperation, {
        input: storedFields(["before", "after"], core.nodeForm),
        executors: createUpdateExecutors(core),
      }),
    ],
    controllers: [wokenBy(applyConfig(core), config.onChange)],
    memberControllers: ({ node, datastore, kube, kubeAs, hasApiServer, afterApiServer }) => {
      const { name, paths } = node.spec;
      const ledger = async (): Promise<Ledger> => createLedger(await datastore());
      return [
        noteIgnoredSettings(core.self, core.notices),
        node.kubernetes && afterApiServer(labelOwnNode({ name, paths, kube: kubeAs("kubelet"), versions })),
        hasApiServer &&
          afterApiServer(
            wokenBy(
              labelNodes(() => core.self().spec, { kube, members, ledger }),
              core.roster.onChange,
            ),
          ),
        hasApiServer && afterApiServer(publishConfigMap({ config, datastore, kube, seal })),
      ];
    },
  };
}
