import type { RequestListener } from "node:http";
import { apiAddressesOf } from "../core/config/api-addresses.ts";
import type { Core } from "../core/core.ts";
import type { Transport } from "../core/http/access.ts";
import { createHttpApp } from "../core/http/app.ts";
import type { Endpoint } from "../core/http/endpoint.ts";
import type { Gatekeeper } from "../core/http/gatekeeper.ts";
import { createRequestMetrics } from "../core/http/request-metrics.ts";
import { auditRoutes } from "./routes/audit.ts";
import { operationRoutes } from "./routes/operations.ts";
import { serverRoutes } from "./routes/server.ts";
import type { Subsystems } from "./subsystems.ts";

export interface ApiServer {
  readonly routes: readonly Endpoint[];
  listener(transport: Transport): RequestListener;
  /** Refuses all later requests and aborts those under way. */
  close(): void;
}

/** Joins the routes and the metrics of all subsystems with the daemon's own. */
export function createApiServer(core: Core, { all, auth, operations }: Subsystems, ready: () => boolean): ApiServer {
  const { databaseStatus, roster } = core;
  const requests = createRequestMetrics();
  const closing = new AbortController();

  const identity: Gatekeeper["identity"] = () => {
    const { spec, config } = core.identity.read()?.node ?? {};
    const isShared = spec?.role === "control-plane" && config !== undefined && apiAddressesOf(config).length > 0;
    return {
      name: spec?.name ?? core.host.hostname,
      address: spec?.k8sdAddress ?? "",
      isPublic: isShared || spec?.publicAddress !== undefined,
    };
  };
  const gatekeeper: Gatekeeper = {
    databaseStatus,
    identity,
    isWorker: () => core.identity.read()?.node.spec.role === "worker",
    trustedKeys: roster.keys,
    workerKeys: roster.workerKeys,
    headerTokenHash: auth.headerTokenHash,
    checkToken: auth.checkToken,
  };
  const metrics = async (signal: AbortSignal): Promise<string> =>
    [...(await Promise.all(all.map((subsystem) => subsystem.metrics?.(signal) ?? ""))), requests.text()].join("");

  const routes = [
    ...serverRoutes({ databaseStatus, identity, ready, metrics }),
    ...operationRoutes(operations),
    ...auditRoutes(core.audit),
    ...all.flatMap((subsystem) => subsystem.routes ?? []),
  ];
  const log = core.log.child({ module: "http" });
  const app = createHttpApp({}, { rows: routes, gatekeeper, log, closing: closing.signal, now: core.now, requests });
  return { routes, listener: app.listener, close: () => closing.abort() };
}
