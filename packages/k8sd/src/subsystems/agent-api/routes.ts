import type { BootstrapConfig, SetAgentApiRequest } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { parseBootstrapConfig } from "../../core/config/user-files.ts";
import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import type { AgentDefaults } from "./store.ts";
import type { AgentSwitch } from "./switch.ts";

export function agentApiRoutes(api: AgentSwitch): readonly Endpoint[] {
  return [
    answers("agentApiStatus", async () => api.status()),
    answers("setAgentApi", ({ caller, signal }, request) =>
      api.set({ address: request.address, defaults: defaultsOf(request) }, caller, signal),
    ),
    answers("createAgentCredentials", ({ caller }, request) => api.credentials(request, caller)),
    answers("revokeAgentCredentials", async ({ caller, signal }) => {
      await api.revoke(caller, signal);
      return {};
    }),
  ];
}

function defaultsOf({ config, ...node }: SetAgentApiRequest): Partial<AgentDefaults> {
  const given = typeof config === "string" ? parseBootstrapConfig(config) : config;
  if (given !== undefined) refuseSecrets(given);
  return {
    ...(node["node-address"] === undefined ? {} : { address: node["node-address"] }),
    ...(given === undefined ? {} : { config: given }),
  };
}

/** These settings are stored as they are, and would outlive the cluster. */
function refuseSecrets(config: BootstrapConfig): void {
  const withPassword = config["datastore-servers"]?.some((server) => /:[^/@]*@/.test(server)) ?? false;
  const secret = withPassword ? "datastore-servers" : Object.keys(config).find((key) => key.endsWith("-key"));
  if (secret === undefined) return;
  throw new AppError("invalid", `cannot keep ${secret} for later clusters: it is secret`, {
    field: secret,
    remedy: "Leave it out, or create the cluster with 'k8s bootstrap'.",
  });
}
