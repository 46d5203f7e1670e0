import type { SigningRequest } from "@k8sd/api-types";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { type CertificateSigningRequest, certificateSigningRequests } from "../../core/kube/resources.ts";

export async function listSigningRequests(
  kube: Pick<KubeClient, "list">,
  signal: AbortSignal,
): Promise<SigningRequest[]> {
  const { items } = await kube.list(certificateSigningRequests, { pageSize: 500, signal });
  return items.map(({ metadata, spec, status }) => ({
    name: excerpt(metadata?.name ?? ""),
    signer: spec?.signerName ?? "",
    username: spec?.username ?? "",
    ...stateOf(status),
  }));
}

function stateOf(status: CertificateSigningRequest["status"]): Pick<SigningRequest, "state" | "reason"> {
  const { certificate, conditions = [] } = status ?? {};
  const refusal = conditions.find(({ type }) => type === "Denied" || type === "Failed");
  if (refusal !== undefined) return { state: "refused", reason: refusal.message && excerpt(refusal.message) };
  if (certificate) return { state: "signed" };
  return { state: conditions.some(({ type }) => type === "Approved") ? "approved" : "pending" };
}
