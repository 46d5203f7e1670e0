import { table } from "./table.ts";

/** A CertificateSigningRequest of Kubernetes. */
export interface SigningRequest {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly signerName: string; readonly username?: string };
  readonly status?: {
    readonly certificate?: string;
    readonly conditions?: readonly { readonly type: string; readonly message?: string }[];
  };
}

export function signingRequestsText(requests: readonly SigningRequest[]): string {
  if (requests.length === 0) return "There are no certificate requests.";
  const rows = requests.map(({ metadata, spec, status }) =>
    // Users of Kubernetes choose these texts, so they must not control the terminal.
    [metadata.name, spec.signerName, spec.username ?? "", stateOf(status)].map((text) =>
      text.replaceAll(/\p{Cc}+/gu, " "),
    ),
  );
  return table([["NAME", "SIGNER", "REQUESTED BY", "STATE"], ...rows]);
}

function stateOf({ certificate, conditions = [] }: SigningRequest["status"] = {}): string {
  const refusal = conditions.find(({ type }) => type === "Denied" || type === "Failed");
  if (refusal !== undefined) return `refused: ${refusal.message ?? "no reason is given"}`;
  if (certificate) return "signed";
  return conditions.some(({ type }) => type === "Approved") ? "approved" : "waits for an approval";
}
