import type { BootstrapRequest } from "@k8sd/api-types";
import { type AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { toMs } from "@k8sd/lib/duration.ts";
import { cleanHostname } from "../../../core/config/hostname.ts";
import { parseBootstrapConfig } from "../../../core/config/user-files.ts";
import { type Endpoint, starts } from "../../../core/http/endpoint.ts";
import { type FailureRule, orBadRequest } from "../../../core/http/errors.ts";
import type { MembershipApi } from "../api.ts";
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

export function bootstrapRoutes(api: Pick<MembershipApi, "bootstrap">): readonly Endpoint[] {
  return [
    starts("bootstrap", ({ requestId }, request) => api.bootstrap(toOrder(request), { requestId }), {
      failure: bootstrapFailure,
    }),
  ];
}

function toOrder({ name, address, config, timeout }: BootstrapRequest): BootstrapOrder {
  return orBadRequest(() => ({
    name: cleanHostname(name),
    address,
    config: typeof config === "string" ? parseBootstrapConfig(config) : config,
    timeoutMs: toMs(timeout),
  }));
}
