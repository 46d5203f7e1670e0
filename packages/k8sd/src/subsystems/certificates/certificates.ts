import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Core } from "../../core/core.ts";
import { wokenBy } from "../../core/operations/triggers.ts";
import { rotationPrefix } from "../../core/secrets/rotated-secrets.ts";
import { sealRecordKey } from "../../core/secrets/saved-keys.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import type { AuthApi } from "../auth/api.ts";
import type { CertificatesApi } from "./api.ts";
import { createCertificatesApi } from "./api.ts";
import { publishServedNames } from "./publish-served-names.ts";
import { renewCertificates } from "./renew-certificates.ts";
import { followCaRotation } from "./rotate-ca/follow-ca-rotation.ts";
import { followSealKey } from "./rotate-seal-key/follow-seal-key.ts";
import { certificateRoutes } from "./routes.ts";
import { signRequests } from "./sign-requests.ts";
import { certificateMetrics } from "./status.ts";

/** For a worker, which asks a control plane. The controller repeats a failed attempt. */
const firstRenewalMs = 5_000;

/**
 * Renewal, signing requests, and rotation of the CAs and of the seal key.
 * @param lifetimeMs of renewed certificates; set only by tests
 */
export function createCertificates(
  core: Core,
  uses: { readonly auth: AuthApi },
  lifetimeMs: number | undefined,
): Subsystem & { readonly api: CertificatesApi } {
  const { active, audit, connections, host, journal, link, log, member, members, notices, now, seal } = core;
  let isPrepared = false;
  const writer = {
    active,
    audit,
    connections,
    host,
    journal,
    link,
    log,
    member,
    notices,
    now,
    seal,
    lifetimeMs,
    exclusive: createExclusive(),
    renewed: core.runtime.renewConnections,
    // Interrupted operations need valid certificates, so the first renewal does not wait for them.
    isBusy: (): boolean => isPrepared && core.isBusy(),
  };
  const api = createCertificatesApi(core, writer, uses.auth);
  const renewal = renewCertificates(writer);
  return {
    api,
    routes: certificateRoutes(api),
    // Services of a node that was off for long start with valid certificates.
    prepare: (signal) =>
      renewal.reconcile(withDeadline(signal, firstRenewalMs)).finally(() => {
        isPrepared = true;
      }),
    controllers: [renewal],
    memberControllers: ({ role, isControlPlane, hasApiServer, afterApiServer, datastore, kube, onKeys }) => [
      wokenBy(followCaRotation(role, api.authorities), onKeys(rotationPrefix)),
      isControlPlane && wokenBy(followSealKey(api.sealKey), onKeys(sealRecordKey), core.roster.onChange),
      isControlPlane && publishServedNames(core.self, datastore),
      hasApiServer && afterApiServer(signRequests({ host, log, now, seal, node: core.self, members, datastore, kube })),
    ],
    metrics: () => certificateMetrics(core.self()),
  };
}
