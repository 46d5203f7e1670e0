import { AppError } from "@k8sd/lib/app-error.ts";
import { withoutChange } from "../../../core/config/differences.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { ConfigChange } from "../../../core/ledger/change-config.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import type { KnownConfig } from "../../../core/node/cluster-config.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { connectExternal } from "../../../core/node/datastore-access.ts";
import type { Executors } from "../../../core/operations/plan.ts";
import { openAccess } from "../../../core/secrets/datastore-access.ts";
import { nextConfig } from "./next-config.ts";
import type { ConfigureInput, ConfigureStep } from "./plan.ts";

export interface ConfigureExecutorsDeps extends Pick<NodeContext, "connections" | "member" | "seal" | "now"> {
  /** The cluster's, as this node knows it. */
  readonly config: Pick<KnownConfig, "hear">;
}

/** The configurations before and after the change, for the undo. */
interface Attempt {
  readonly before: ClusterConfig;
  readonly after: ClusterConfig;
}

export function createConfigureExecutors({
  connections,
  now,
  ...deps
}: ConfigureExecutorsDeps): Executors<ConfigureStep, ConfigureInput> {
  /** New certificates for the datastore are used for the change itself: the ones in use may not be valid any more. */
  async function make({ change: { datastore } }: ConfigureInput, change: ConfigChange, signal: AbortSignal) {
    const access = openAccess({ datastore }, await deps.seal());
    if (access === undefined) return createLedger(await connections().datastore()).changeConfig(change, signal);
    const servers = datastore["external-servers"] ?? deps.member().node.spec.datastore.endpoints;
    await using external = connectExternal(servers, access);
    const ledger = createLedger(external);
    await ledger.changeConfig(change, signal);
    const [cluster, config] = [await ledger.cluster(signal), await ledger.storedConfig(signal)];
    // This node's own connection may not tell it.
    if (config !== undefined)
      deps.config.hear({ config: config.value, epoch: cluster?.epoch ?? 1, revision: config.revision });
  }

  return {
    "record-config": {
      run: async (_step, context) => {
        const { id, until } = context.input;
        const next = (before: ClusterConfig): ClusterConfig => {
          if (now() > until) {
            throw new AppError("timeout", "cannot change the configuration: k8sd was away for too long", {
              remedy: "Look at the configuration with 'k8s get', and try again.",
            });
          }
          // Computed again, because another control plane may have changed the configuration since the request.
          const { config: after, warnings } = nextConfig(before, context.input);
          context.remember({ before, after });
          if (warnings.length > 0) context.add({ warnings });
          return after;
        };
        await make(context.input, { id, next }, context.signal);
      },
      // After a lost response the change may still be in progress. The ID of the undo keeps it from being applied
      // later.
      undo: async (_step, context) => {
        const { id } = context.input;
        const attempt = context.note as Attempt | undefined;
        if (attempt === undefined) return;
        const next = (config: ClusterConfig, made: (id: string) => boolean): ClusterConfig =>
          made(id) ? withoutChange(config, attempt) : config;
        await make(context.input, { id: `${id}/undo`, next }, context.signal);
      },
    },
  };
}
