import type { KubeObject } from "../../../core/kube/resources.ts";
import { keyOf } from "../common/list-all.ts";
import { type Note, notesAbout } from "../common/notes.ts";
import { type Certificate, certificateName, type WantedCertificate } from "./plan-certificates.ts";

export interface Challenge extends KubeObject {
  readonly spec?: { readonly dnsName?: string };
  readonly status?: { readonly reason?: string; readonly state?: string };
}

const note = notesAbout("networking.k8s.io/v1", "Ingress");

/** Explains why hosts have no certificate, or why its renewal fails. */
export function certificateNotes(
  wanted: readonly WantedCertificate[],
  certificates: readonly Certificate[],
  challenges: readonly Challenge[],
): readonly Note[] {
  return wanted.flatMap(({ ingress, namespace, secretName, dnsNames, wildcards }) => {
    const found = certificates.find((each) => keyOf(each) === `${namespace}/${certificateName(secretName)}`);
    const [ready, issuing] = ["Ready", "Issuing"].map((name) =>
      found?.status?.conditions?.find(({ type }) => type === name),
    );
    const open = challenges.find(
      ({ metadata, spec, status }) =>
        metadata?.namespace === namespace && dnsNames.includes(spec?.dnsName ?? "") && status?.state !== "valid",
    );
    const why = open?.status?.reason ?? (issuing?.status === "False" ? issuing.message : undefined);
    const lack = ready?.status === "True" ? "cannot renew its certificate" : "has no certificate";
    const remedy = "The name must lead to port 80 of the ingress, from the internet and from the cluster.";
    const wildcard = `gets no certificate for ${wildcards.join(", ")}, because a wildcard needs a proof by DNS. List the hosts, or use an issuer of your own.`;
    return [
      ...(wildcards.length === 0 ? [] : [note(ingress, "WildcardHost", wildcard)]),
      ...(why ? [note(ingress, "NoCertificate", `${lack} for ${dnsNames.join(", ")}: ${why}. ${remedy}`)] : []),
    ];
  });
}
