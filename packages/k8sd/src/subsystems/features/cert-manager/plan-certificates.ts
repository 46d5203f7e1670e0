import { createHash } from "node:crypto";
import type { Condition, Ingress, KubeObject, Manifest } from "../../../core/kube/resources.ts";
import { keyOf } from "../common/list-all.ts";
import { isOurs } from "../common/ownership.ts";
import { hostsOf } from "../ingress/rules.ts";
import { issuerName } from "./issuer.ts";

export interface Certificate extends KubeObject {
  readonly spec?: { readonly secretName?: string };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

/** A Secret that Ingresses name under `tls`, and that nothing else provides. */
export interface WantedCertificate {
  /** The first that names it. */
  readonly ingress: Ingress;
  readonly namespace: string;
  readonly secretName: string;
  readonly dnsNames: readonly string[];
  /** A certificate authority issues these only after a proof by DNS. */
  readonly wildcards: readonly string[];
}

/** With these, cert-manager creates the Certificate itself. */
const ownIssuer: readonly string[] = ["cert-manager.io/issuer", "cert-manager.io/cluster-issuer"];

/** Never plans to overwrite a Secret of users, or one that a Certificate of theirs fills. */
export function planCertificates(
  served: readonly Ingress[],
  secrets: readonly KubeObject[],
  certificates: readonly Certificate[],
): readonly WantedCertificate[] {
  const secretKey = ({ metadata }: KubeObject, name = ""): string => `${metadata?.namespace}/${name}`;
  const hasOwnIssuer = ({ metadata }: Ingress): boolean => ownIssuer.some((key) => metadata?.annotations?.[key]);
  const provided = new Set([
    ...secrets
      .filter(({ metadata }) => metadata?.annotations?.["cert-manager.io/issuer-name"] !== issuerName)
      .map(keyOf),
    ...certificates.filter((each) => !isOurs(each)).map((each) => secretKey(each, each.spec?.secretName)),
    ...served
      .filter(hasOwnIssuer)
      .flatMap((each) => each.spec?.tls?.map((tls) => secretKey(each, tls.secretName)) ?? []),
  ]);
  const takenNames = new Set(certificates.filter((each) => !isOurs(each)).map(keyOf));
  const isProvided = (ingress: Ingress, name: string): boolean =>
    provided.has(secretKey(ingress, name)) || takenNames.has(secretKey(ingress, certificateName(name)));
  const entries = served.flatMap((ingress) =>
    (ingress.spec?.tls ?? []).flatMap(({ secretName, hosts = hostsOf(ingress) }) =>
      !secretName || isProvided(ingress, secretName) ? [] : [{ ingress, secretName, hosts }],
    ),
  );
  const bySecret = Map.groupBy(entries, ({ ingress, secretName }) => secretKey(ingress, secretName));
  return [...bySecret.values()].flatMap((group) => {
    const hosts = [...new Set(group.flatMap((each) => each.hosts))].sort();
    return group.slice(0, 1).map(({ ingress, secretName }) => ({
      ingress,
      namespace: ingress.metadata?.namespace ?? "",
      secretName,
      dnsNames: hosts.filter((host) => !host.startsWith("*")),
      wildcards: hosts.filter((host) => host.startsWith("*")),
    }));
  });
}

/** cert-manager's own Certificates for Ingresses have the name of their Secret. */
export function certificateName(secretName: string): string {
  const digest = createHash("sha256").update(secretName).digest("hex").slice(0, 8);
  return `${secretName.slice(0, 40).replace(/\W+$/, "")}-${digest}`;
}

export function certificateObjects(wanted: readonly WantedCertificate[]): readonly Manifest[] {
  return wanted
    .filter(({ dnsNames }) => dnsNames.length > 0)
    .map(({ namespace, secretName, dnsNames }) => ({
      apiVersion: "cert-manager.io/v1",
      kind: "Certificate",
      metadata: { namespace, name: certificateName(secretName) },
      spec: { secretName, dnsNames, issuerRef: { kind: "ClusterIssuer", name: issuerName } },
    }));
}
