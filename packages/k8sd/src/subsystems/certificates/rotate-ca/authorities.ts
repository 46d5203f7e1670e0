import type { AuthorityRotation, RotateAuthoritiesRequest } from "@k8sd/api-types";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { revokeJoinTokens } from "../../../core/ledger/revoke-join-tokens.ts";
import { createLedgerStore } from "../../../core/ledger/store.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { type Actor, recordAudit, systemActor } from "../../../core/node-db/record-audit.ts";
import type { AuthApi } from "../../auth/api.ts";
import { createRotationFollower, type FollowDeps } from "./follow.ts";
import { publishAuthorities, renewStoredTokens } from "./in-kubernetes.ts";
import { createAuthorityRotation, type RotationDeps } from "./rotation.ts";

export interface AuthoritiesDeps
  extends Omit<FollowDeps, "rotation">,
    Pick<RotationDeps, "sealKey">,
    Pick<NodeContext, "audit" | "connections"> {
  readonly auth: Pick<AuthApi, "revokeAllTokens">;
  /** Undefined on a node without Kubernetes. */
  readonly kube: () => Promise<KubeClient> | undefined;
}

/** The replacement of the CAs for administrators, for this node's controller and for workers. */
export function createAuthorities(deps: AuthoritiesDeps) {
  const rotation = createAuthorityRotation({
    ...deps,
    revokeTokens: async (signal) => {
      const store = createLedgerStore(await deps.connections().datastore());
      const details = {
        "join-tokens": (await revokeJoinTokens(store, deps.now(), signal)).length,
        "auth-tokens": await deps.auth.revokeAllTokens(signal),
      };
      deps.audit.record({ actor: systemActor.actor, action: "certificates.revoke-tokens", outcome: "ok", details });
    },
    inKubernetes: {
      renewTokens: async (key, signal) => {
        const kube = await deps.kube();
        const refused = kube === undefined || key === "" ? [] : await renewStoredTokens(key, kube, signal);
        if (refused.length > 0) deps.log.warn({ secrets: refused }, "Cannot renew the tokens in these Secrets");
      },
      publishAuthorities: async (present, signal) => {
        const kube = await deps.kube();
        if (kube !== undefined) await publishAuthorities(present, kube, signal);
      },
    },
  });
  return {
    ...createRotationFollower({ ...deps, rotation }),
    state: rotation.state,

    rotate(
      { action, force }: RotateAuthoritiesRequest,
      { caller, signal }: { readonly caller: Actor; readonly signal: AbortSignal },
    ): Promise<AuthorityRotation> {
      const result = rotation.change(action, force, signal);
      recordAudit(deps.audit, caller, { action: "certificates.rotate", details: { action } }, result);
      return result;
    },
  };
}
