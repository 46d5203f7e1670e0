import { errorReport } from "@k8sd/lib/app-error.ts";
import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import { HttpError } from "../../core/http/errors.ts";
import type { Gatekeeper } from "../../core/http/gatekeeper.ts";
import type { StatusApi } from "./api.ts";

export function statusRoutes(api: StatusApi, server: Pick<Gatekeeper, "databaseStatus">): readonly Endpoint[] {
  return [
    answers("clusterStatus", async ({ signal }) => {
      if (server.databaseStatus() !== "Database is online") throw new HttpError(503, "daemon not yet initialized");
      return { status: await api.clusterStatus(signal) };
    }),
    answers("nodeView", async ({ signal }) => ({ status: await api.clusterStatus(signal) })),
    answers("featureStates", ({ signal }) => api.featureStates(signal)),
    answers("localNode", () => api.localNode(), {
      // Clients read any 503 here as "not initialised".
      failure: (error) => ({ status: error.kind === "not-initialised" ? 503 : 500, message: errorReport(error) }),
    }),
    answers("nodeHistory", async () => api.nodeHistory()),
    answers("nodeVersions", ({ signal }) => api.nodeVersions(signal)),
    answers("meshStatus", ({ signal }) => api.mesh(signal)),
    answers("meshLinks", ({ signal }) => api.meshLinks(signal)),
  ];
}
