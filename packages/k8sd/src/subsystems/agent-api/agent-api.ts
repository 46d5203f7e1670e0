import type { Core } from "../../core/core.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { agentApiRoutes } from "./routes.ts";
import { createAgentApiStore } from "./store.ts";
import { createAgentSwitch } from "./switch.ts";
import type { AgentUses } from "./uses.ts";

/** The gRPC and REST API for fleets. Its server is loaded only when it is enabled. */
export function createAgentApi(core: Core, uses: AgentUses): Subsystem {
  const { audit, connections, host, identity, journal, log, now, versions } = core;
  const store = createAgentApiStore(core.db);
  const api = createAgentSwitch({ audit, connections, host, identity, journal, log, now, store, uses, versions });
  return { routes: agentApiRoutes(api), controllers: [api.controller], close: api.close };
}
