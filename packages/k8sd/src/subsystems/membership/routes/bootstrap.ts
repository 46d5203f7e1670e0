import type { BootstrapRequest } from "@k8sd/api-types";
import { type AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { toMs } from "@k8sd/lib/duration.ts";
import { cleanHostname } from "../../../core/config/hostname.ts";
import { parseBootstrapConfig } from "../../../core/config/user-files.ts";
import { answers, starts } from "../../../core/http/endpoint.ts";
import { type FailureRule, HttpError, orBadRequest } from "../../../core/http/errors.ts";
import type { BootstrapOrder } from "../bootstrap/prepare.ts";

/** The contract answers every failure of a bootstrap with 400. */
const bootstrapFailure: FailureRule = (error) => ({
  status: 400,
  message: bootstrapFailureText(error),
});

function bootstrapFailureText(error: AppError): string {
  switch (error.kind) {
    case "already-initialised":
      return "cluster is already bootstrapped";
    case "invalid":
      return `failed to prepare bootstrap config: ${errorReport(error)}`;
    default:
      return `failed to bootstrap new cluster: ${errorReport(error)}`;
  }
}

export const cluster = [
  answers("clusterStatus", async ({ domain, signal }) => {
    if (domain.databaseStatus() !== "Database is online") throw new HttpError(503, "daemon not yet initialized");
    return { status: await domain.clusterStatus(signal) };
  }),

  answers("featureStates", ({ domain, signal }) => domain.featureStates(signal)),

  answers("nodeView", async ({ domain, signal }) => ({ status: await domain.clusterStatus(signal) })),

  starts("bootstrap", ({ domain, requestId }, request) => domain.bootstrap(toOrder(request), { requestId }), {
    failure: bootstrapFailure,
  }),
];

function toOrder({ name, address, config, timeout }: BootstrapRequest): BootstrapOrder {
  return orBadRequest(() => ({
    name: cleanHostname(name),
    address,
    config: typeof config === "string" ? parseBootstrapConfig(config) : config,
    timeoutMs: toMs(timeout),
  }));
}
