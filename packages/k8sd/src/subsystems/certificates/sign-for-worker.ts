import type { RenewMemberRequest, RenewMemberResponse } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../../core/host/paths.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { nodeIdOf } from "../../core/node/key.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import type { Roster } from "../../core/peers/roster.ts";
import { presentOf, readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";
import { refuseForeignNames } from "./claimed-names.ts";
import { requestedLifetime } from "./requested-lifetime.ts";
import { signableRequests, workerPki } from "./worker-pki.ts";

export interface WorkerSigningDeps extends Pick<NodeContext, "member" | "now" | "seal"> {
  readonly paths: Paths;
  readonly roster: Pick<Roster, "members">;
  readonly audit: Pick<Audit, "record">;
  /** Set only by tests. */
  readonly lifetimeMs: number | undefined;
}

/**
 * Signs the certificates of a worker, which has no CA keys, for the names and addresses that the cluster has recorded. Reads this
 * node's copy of the ledger, so that workers renew their certificates while the datastore has no quorum.
 */
export function createWorkerSigning(deps: WorkerSigningDeps) {
  return async (
    { requests, "expiration-seconds": seconds }: RenewMemberRequest,
    { key, source }: { readonly key?: string; readonly source: string },
  ): Promise<RenewMemberResponse> => {
    const id = key === undefined ? undefined : nodeIdOf(key);
    const worker = deps.roster.members().find((each) => each.id === id && each.publicKeyFingerprint === key);
    if (worker?.role !== "worker" || worker.state !== "active") {
      throw new AppError("forbidden", "cannot renew certificates: the caller is not a worker of this cluster");
    }
    const secrets = await readClusterSecrets(deps.paths, await deps.seal());
    const { config } = deps.member().node;
    refuseForeignNames(worker, { config, members: deps.roster.members() });
    const claim = { nodeId: worker.id, name: worker.name, addresses: worker.addresses };
    const lifetimeMs = seconds === undefined ? deps.lifetimeMs : requestedLifetime(seconds, deps.now());
    const signable = signableRequests(secrets, requests);
    const pki = workerPki(secrets, claim, signable, config, deps.now(), lifetimeMs);
    const certificates = Object.keys(signable).join(", ");
    if (certificates !== "") {
      const details = { certificates, source };
      deps.audit.record({ actor: `node ${worker.id}`, action: "member.renew", outcome: "ok", details });
    }
    return { pki: presentOf(pki) };
  };
}
