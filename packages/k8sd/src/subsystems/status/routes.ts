import { errorReport } from "@k8sd/lib/app-error.ts";
import { answers } from "../../core/http/endpoint.ts";

export const node = [
  answers("localNode", ({ domain, signal }) => domain.localNode(signal), {
    // Clients read any 503 here as "not initialised".
    failure: (error) => ({ status: error.kind === "not-initialised" ? 503 : 500, message: errorReport(error) }),
  }),
  answers("nodeHistory", async ({ domain }) => domain.nodeHistory()),
  answers("nodeVersions", ({ domain, signal }) => domain.nodeVersions(signal)),
];
