import type { JoinTokenRequest } from "@k8sd/api-types";
import { errorReport } from "@k8sd/lib/app-error.ts";
import { toMs } from "@k8sd/lib/duration.ts";
import { cleanHostname } from "../../../core/config/hostname.ts";
import { answers, type Endpoint, type RequestContext } from "../../../core/http/endpoint.ts";
import { type FailureRule, orBadRequest } from "../../../core/http/errors.ts";
import type { MembershipApi } from "../api.ts";
import type { TokenOrder } from "../tokens/issue-join-token.ts";

/** The contract answers a taken name with 500 and without a prefix. Other invalid requests get 400. */
const createFailure: FailureRule = (error) => {
  if (error.details.nameTaken === true) return { status: 500, message: errorReport(error) };
  return { status: error.kind === "invalid" ? 400 : 500, message: `failed to create token: ${errorReport(error)}` };
};

export function joinTokenRoutes(api: Pick<MembershipApi, "joinTokens" | "invitations">): readonly Endpoint[] {
  const create = async ({ caller, signal }: RequestContext, request: JoinTokenRequest) => ({
    token: await api.joinTokens.create(toOrder(request), caller, signal),
  });
  return [
    answers("createJoinToken", create, { failure: createFailure }),
    answers("capiCreateJoinToken", create, { failure: createFailure }),

    answers("listJoinTokens", async ({ signal }) => ({ tokens: [...(await api.joinTokens.list(signal))] })),

    answers("revokeJoinToken", async ({ caller, signal, id }) => {
      await api.joinTokens.revoke(id, caller, signal);
      return {};
    }),

    answers("createInvitation", ({ caller, signal }, request) => api.invitations.create(request, caller, signal)),
    answers("revokeInvitations", async ({ caller, signal }) => {
      await api.invitations.revoke(caller, signal);
      return {};
    }),
  ];
}

function toOrder({ name, worker, ttl, uses, cidrs }: JoinTokenRequest): TokenOrder {
  return {
    role: worker ? "worker" : "control-plane",
    // Only a worker's token may be without a name.
    name: worker && name === "" ? "" : orBadRequest(() => cleanHostname(name)),
    ttlMs: toMs(ttl),
    uses,
    cidrs,
  };
}
