import type { Endpoint } from "../core/http/endpoint.ts";
import { address } from "../subsystems/address/routes.ts";
import { agentApi } from "../subsystems/agent-api/routes.ts";
import { capi } from "../subsystems/auth/capi-routes.ts";
import { authTokens } from "../subsystems/auth/token-routes.ts";
import { nodeAccess } from "../subsystems/auth/webhook-routes.ts";
import { snapshots } from "../subsystems/backup/routes.ts";
import { certificates } from "../subsystems/certificates/routes.ts";
import { clusterConfig } from "../subsystems/configuration/routes.ts";
import { datastore } from "../subsystems/datastore/routes.ts";
import { images } from "../subsystems/images/routes.ts";
import { cluster } from "../subsystems/membership/routes/bootstrap.ts";
import { joinTokens } from "../subsystems/membership/routes/join-tokens.ts";
import { members } from "../subsystems/membership/routes/members.ts";
import { recovery } from "../subsystems/recovery/routes.ts";
import { mesh } from "../subsystems/status/mesh-routes.ts";
import { node } from "../subsystems/status/routes.ts";
import { upgrade } from "../subsystems/upgrade/routes.ts";
import { snap } from "../subsystems/upgrade/snap-routes.ts";
import { audit } from "./routes/audit.ts";
import { core } from "./routes/core.ts";
import { operations } from "./routes/operations.ts";

/** A handler for each endpoint of the table. */
export const routes: readonly Endpoint[] = [
  ...core,
  ...cluster,
  ...node,
  ...clusterConfig,
  ...authTokens,
  ...nodeAccess,
  ...capi,
  ...joinTokens,
  ...members,
  ...mesh,
  ...address,
  ...certificates,
  ...recovery,
  ...datastore,
  ...snapshots,
  ...upgrade,
  ...images,
  ...operations,
  ...audit,
  ...agentApi,
  ...snap,
];
