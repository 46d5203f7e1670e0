import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import type { createSecretsApi } from "./api.ts";

export function secretsRoutes(api: ReturnType<typeof createSecretsApi>): readonly Endpoint[] {
  return [
    answers("secretsStatus", ({ signal }) => api.status(signal)),
    answers("changeSecrets", ({ caller, signal }, request) => api.change(request, caller, signal)),
    answers("secretsObstacle", () => api.obstacle()),
  ];
}
