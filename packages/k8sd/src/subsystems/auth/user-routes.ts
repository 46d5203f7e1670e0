import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import type { Users } from "./users.ts";

export function userRoutes(users: Users): readonly Endpoint[] {
  return [
    answers("createUserKubeconfig", ({ caller, signal }, request) => users.create(request, caller, signal)),
    answers("oidcKubeconfig", async ({ signal }, { server }) => ({
      kubeconfig: await users.oidcKubeconfig(server, signal),
    })),
    answers("listUserTokens", async ({ signal }) => ({ tokens: await users.list(signal) })),
    answers("revokeUserTokens", async ({ caller, signal }, { user, id }) => ({
      tokens: await users.revoke(user, id, caller, signal),
    })),
  ];
}
