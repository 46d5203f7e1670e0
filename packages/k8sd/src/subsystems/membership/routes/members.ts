import type { JoinRequest, RemoveNodeRequest } from "@k8sd/api-types";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { toMs } from "@k8sd/lib/duration.ts";
import { z } from "zod";
import { cleanHostname } from "../../../core/config/hostname.ts";
import { parseText } from "../../../core/config/read-document.ts";
import { answers, type Endpoint, type RequestContext, starts } from "../../../core/http/endpoint.ts";
import { type FailureRule, HttpError, orBadRequest } from "../../../core/http/errors.ts";
import { isWorkerToken } from "../../../core/ledger/join-token.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import { recordAudit } from "../../../core/node-db/record-audit.ts";
import type { MembershipApi } from "../api.ts";
import type { JoinOrder } from "../join/prepare.ts";
import type { RemoveOrder } from "../remove/remove.ts";

/** The contract's status for a node that is already a member of a cluster. */
const nodeInUse = 521;

const joinFailure: FailureRule = (error, request) => {
  if (error.kind === "already-initialised") return { status: nodeInUse, message: error.message };
  const role = isWorkerToken((request as JoinRequest).token) ? "worker" : "control plane";
  return { status: 500, message: `failed to join k8sd cluster as ${role}: ${errorReport(error)}` };
};

const removeFailure: FailureRule = (error) => ({
  status: 500,
  message: `failed to remove node: ${errorReport(error)}`,
});
const leaveFailure: FailureRule = (error) => ({
  status: 500,
  message: `failed to leave the cluster: ${errorReport(error)}`,
});

const toRemoveOrder = ({ name, force, timeout }: RemoveNodeRequest): RemoveOrder => {
  if (name === "") throw new HttpError(400, "name cannot be empty");
  return { name, force, timeoutMs: toMs(timeout) };
};

export function memberRoutes(api: MembershipApi, audit: Pick<Audit, "record">): readonly Endpoint[] {
  function remove({ requestId, caller }: RequestContext, request: RemoveNodeRequest) {
    const run = api.removal.remove(toRemoveOrder(request), { requestId });
    const details = { name: request.name, force: String(request.force) };
    recordAudit(audit, caller, { action: "member.remove", details }, run.result);
    return run;
  }

  return [
    starts("removeNode", remove, { failure: removeFailure }),

    starts("capiRemoveNode", remove, { failure: removeFailure }),

    starts(
      "leave",
      ({ requestId }, { force, timeout }) => api.removal.leave({ force, timeoutMs: toMs(timeout) }, { requestId }),
      { failure: leaveFailure },
    ),

    answers("ownMembership", async ({ caller, signal }) => api.members.membership(caller, signal)),

    // Its Pods would have no network, because Canonical Kubernetes' own k8sd does not set up the one of this cluster.
    answers("workerInfo", () =>
      Promise.reject(
        new HttpError(
          501,
          "this cluster takes only workers with its own k8sd. Install the package of its control planes",
        ),
      ),
    ),

    starts("join", ({ requestId }, request) => api.join.join(toOrder(request), { requestId }), {
      failure: joinFailure,
    }),

    answers("deadMembers", async () => api.deadNodes.dead()),

    answers("listMembers", async ({ signal }) => api.members.list(signal)),

    answers("prepareMember", async ({ caller, signal }, request) => api.members.prepare(request, caller, signal)),

    answers("checkPorts", async ({ caller, signal }, request) => api.members.checkPorts(request, caller, signal)),

    answers("reserveMember", async ({ caller, signal }, request) => api.members.reserve(request, caller, signal)),

    answers("advanceMember", async ({ caller, signal }, request) => {
      await api.members.advance(request, caller, signal);
      return {};
    }),
  ];
}

function toOrder({ name, address, token, config, timeout }: JoinRequest): JoinOrder {
  checkSyntax(config);
  return { name: orBadRequest(() => cleanHostname(name)), address, token, config, timeoutMs: toMs(timeout) };
}

/** Checks only the syntax here, because the allowed keys depend on the token. */
function checkSyntax(config: string): void {
  try {
    parseText(z.json(), config);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw new HttpError(400, `failed to parse request config: ${errorReport(error)}`, { cause: error });
  }
}
