import type { Core } from "../../core/core.ts";
import { wokenBy } from "../../core/operations/triggers.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import type { AuthApi } from "./api.ts";
import { createAuthApi } from "./api.ts";
import { authorizeMembers } from "./authorize-members.ts";
import { capiRoutes } from "./capi-routes.ts";
import { checkOidc } from "./check-oidc.ts";
import { tokenRoutes } from "./token-routes.ts";
import { userRoutes } from "./user-routes.ts";
import { createUsers } from "./users.ts";
import { webhookRoutes } from "./webhook-routes.ts";

/** API tokens, users' kubeconfigs, the check of the OIDC provider, and the two webhooks that kube-apiserver calls. */
export function createAuth(core: Core): Subsystem & { readonly api: AuthApi } {
  const api = createAuthApi(core);
  return {
    api,
    routes: [...tokenRoutes(api), ...webhookRoutes(api), ...capiRoutes(api), ...userRoutes(createUsers(core))],
    memberControllers: (member) => [
      member.hasApiServer && wokenBy(authorizeMembers(member.node, core), core.roster.onChange),
      member.hasApiServer && checkOidc(() => core.self().spec, core.notices),
    ],
  };
}
