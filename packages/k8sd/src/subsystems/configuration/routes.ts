import type { UpdateClusterConfigRequest } from "@k8sd/api-types";
import { errorReport, errorText } from "@k8sd/lib/app-error.ts";
import { toMs } from "@k8sd/lib/duration.ts";
import { datastoreFromUserFacing, fromUserFacing, wrongTypePrefix } from "../../core/config/user-facing.ts";
import { answers, type Endpoint, starts } from "../../core/http/endpoint.ts";
import { always, type FailureRule, orBadRequest } from "../../core/http/errors.ts";
import type { ConfigurationApi } from "./api.ts";
import type { ConfigureOrder } from "./change/configure.ts";

/** The contract answers 500 for a change that cannot be merged, and clients match its text up to the remedy. */
const configureFailure: FailureRule = (error) => {
  if (error.message.startsWith(wrongTypePrefix)) {
    return { status: 400, message: `failed to parse datastore config: ${errorReport(error)}` };
  }
  const transaction = "database transaction to update cluster configuration failed: ";
  const merge = "failed to update cluster configuration: failed to merge new cluster configuration options: ";
  const remedy = error.remedy === undefined ? "" : `. ${error.remedy}`;
  return {
    status: 500,
    message: `${transaction}${error.kind === "invalid" ? merge : ""}${errorText(error)}${remedy}`,
  };
};

export function configurationRoutes(api: ConfigurationApi): readonly Endpoint[] {
  return [
    answers("clusterConfig", ({ signal }) => api.clusterConfig(signal), {
      failure: always(500, "failed to retrieve cluster configuration: "),
    }),

    starts(
      "updateClusterConfig",
      ({ requestId, caller }, request) => api.configure(toOrder(request), { requestId, caller }),
      { failure: configureFailure, unreadable: "failed to decode request: " },
    ),

    answers("kubeconfig", async (_context, { server }) => ({
      kubeconfig: await api.kubeconfig(server),
    })),
  ];
}

function toOrder({
  config = {},
  datastore = {},
  "argument-edits": edits,
  force,
  timeout,
  "dry-run": dryRun,
}: UpdateClusterConfigRequest): ConfigureOrder {
  const change = orBadRequest(() => fromUserFacing(config), "invalid configuration: ");
  return {
    change: { ...change, datastore: datastoreFromUserFacing(datastore) },
    edits,
    force,
    dryRun,
    timeoutMs: toMs(timeout),
  };
}
