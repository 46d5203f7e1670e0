import { configKeys } from "@k8sd/api-types";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { ClusterIssuer } from "../../../core/kube/custom-resources.ts";
import type { Manifest } from "../../../core/kube/resources.ts";
import { normalizeCaBundle } from "../../../core/pki/ca-bundle.ts";
import { traefikPrefix } from "../ingress/annotations.ts";
import { ingressClass } from "../traefik/names.ts";

export const issuerName = "ck-acme";

/** Proves that a host is the cluster's with a file on port 80. */
export function issuerObject({ ingress: settings }: ResolvedClusterConfig): Manifest {
  // Wins against the host's own paths, which may ask for a password. On HTTPS, it would conflict with their TLS options.
  const annotations = { [`${traefikPrefix}router.priority`]: "2000000", [`${traefikPrefix}router.entrypoints`]: "web" };
  const acme: ClusterIssuer["spec"]["acme"] = {
    email: settings["acme-email"],
    server: settings["acme-server"] || configKeys["ingress.acme-server"].default,
    privateKeySecretRef: { name: `${issuerName}-account` },
    solvers: [
      {
        http01: {
          ingress: {
            ingressClassName: ingressClass,
            serviceType: "ClusterIP",
            ingressTemplate: { metadata: { annotations } },
          },
        },
      },
    ],
  };
  const ca = normalizeCaBundle(settings["acme-server-ca"]);
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "ClusterIssuer",
    metadata: { name: issuerName },
    spec: { acme: ca === "" ? acme : { ...acme, caBundle: Buffer.from(ca).toString("base64") } },
  };
}
