import { imageVersion } from "../../../core/components/feature-images.ts";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Resource, secrets } from "../../../core/kube/resources.ts";
import { type Feature, type Observation, watch } from "../common/feature.ts";
import { type Lister, listAll } from "../common/list-all.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { classWatches, readClasses } from "../ingress/classes.ts";
import { controllerObjects, controllerRef } from "./controller.ts";
import { issuerName, issuerObject } from "./issuer.ts";
import { type Challenge, certificateNotes } from "./notes.ts";
import { type Certificate, certificateObjects, planCertificates, type WantedCertificate } from "./plan-certificates.ts";

interface CertificateFacts {
  /** Users run a cert-manager of their own, which then serves k8sd's issuer too. */
  readonly hasOtherController: boolean;
  readonly certificates: readonly Certificate[];
  readonly wanted: readonly WantedCertificate[];
}

const apiVersion = "cert-manager.io/v1";
const certificateType: Resource<Certificate> = resourceOf({ apiVersion, kind: "Certificate" });
const issuerType: Resource<Pick<Certificate, "metadata" | "status">> = resourceOf({
  apiVersion,
  kind: "ClusterIssuer",
});
const challengeType: Resource<Challenge> = resourceOf({ apiVersion: `acme.${apiVersion}`, kind: "Challenge" });

/** Gets and renews certificates for the hosts under `tls` of the served Ingresses. */
export const certManager: Feature<CertificateFacts> = {
  name: "cert-manager",
  version: imageVersion("cert-manager-controller"),
  enabled: ({ ingress }) => ingress.enabled === true && Boolean(ingress["acme-email"]),
  read: readCertificateFacts,
  watches: () => [
    ...classWatches,
    watch({ resource: certificateType, relevant: ({ status }) => status?.conditions }),
    watch({ resource: challengeType, relevant: ({ status }) => status }),
  ],
  typeDefinitions: () => ["cert-manager.json"],
  objects: ({ config, hasOtherController, wanted }) => [
    ...(hasOtherController ? [] : controllerObjects),
    issuerObject(config),
    ...certificateObjects(wanted),
  ],
  observe: observeCertificates,
};

async function readCertificateFacts(
  config: ResolvedClusterConfig,
  kube: Lister,
  signal: AbortSignal,
): Promise<CertificateFacts> {
  const deployments = resourceOf({ apiVersion: "apps/v1", kind: "Deployment" });
  const labelSelector = "app.kubernetes.io/name=cert-manager,app.kubernetes.io/component=controller";
  const others = await listAll(deployments, kube, signal, { labelSelector, onlyMetadata: true });
  const { classified } = await readClasses(config, kube, signal);
  const served = classified.flatMap(({ ingress, provider }) => (provider === undefined ? [] : ingress));
  const certificates = await listAll(certificateType, kube, signal);
  const existing = await listAll(secrets, kube, signal, { onlyMetadata: true });
  return {
    hasOtherController: others.length > 0,
    certificates,
    wanted: planCertificates(served, existing, certificates),
  };
}

async function observeCertificates(
  { hasOtherController, wanted, certificates }: CertificateFacts,
  kube: Pick<KubeClient, "get" | "list">,
  signal: AbortSignal,
): Promise<Observation> {
  const problem = hasOtherController ? undefined : await rolloutProblem(kube, controllerRef, signal);
  if (problem !== undefined) return { working: false, reason: problem };
  const { status } = await kube.get(issuerType, { name: issuerName }, { signal });
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  if (ready?.status !== "True") {
    const why = ready === undefined ? " yet" : `: ${ready.message}. Check ingress.acme-email and ingress.acme-server.`;
    return { working: false, reason: `it has no account at the certificate authority${why}` };
  }
  const notes = certificateNotes(wanted, certificates, await listAll(challengeType, kube, signal));
  return { working: true, message: "enabled", notes };
}
