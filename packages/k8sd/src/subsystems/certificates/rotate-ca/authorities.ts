import type { AuthorityRotation, RotateAuthoritiesRequest } from "@k8sd/api-types";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Actor, recordAudit } from "../../../core/node-db/record-audit.ts";
import { createRotationFollower, type FollowDeps } from "./follow.ts";
import { publishAuthorities, renewStoredTokens } from "./in-kubernetes.ts";
import { type RevocationDeps, revokeTokens } from "./revoke-tokens.ts";
import { createAuthorityRotation, type RotationDeps } from "./rotation.ts";

export interface AuthoritiesDeps
  extends Omit<FollowDeps, "rotation">,
    Pick<RotationDeps, "contact" | "sealKey">,
    RevocationDeps {
  /** Undefined on a node without Kubernetes. */
  readonly kube: () => Promise<KubeClient> | undefined;
}

/** The replacement of the CAs for administrators, for this node's controller and for workers. */
export function createAuthorities(deps: AuthoritiesDeps) {
  const rotation = createAuthorityRotation({
    ...deps,
    revokeTokens: (guard, signal) => revokeTokens(deps, guard, signal),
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
