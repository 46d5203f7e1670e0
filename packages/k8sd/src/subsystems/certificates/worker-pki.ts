import { createPrivateKey } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { ClusterConfig } from "../../core/config/types.ts";
import type { Claim } from "../../core/ledger/records.ts";
import { authorityOf } from "../../core/node/own-certificates.ts";
import { certificateRow, certificateTable } from "../../core/pki/certificate-table.ts";
import type { NodeIdentity } from "../../core/pki/node-identity.ts";
import { signRequest } from "../../core/pki/sign-request.ts";
import type { PkiKey, SuppliedPki } from "../../core/pki/supplied.ts";
import { withChain } from "../../core/pki/with-chain.ts";
import { readCertificates } from "../../core/pki/x509.ts";

type Named = Pick<Claim, "nodeId" | "name" | "addresses">;

/** What the cluster knows of a node for its certificates. */
export function identityOf({ nodeId, name, addresses }: Named, config: ClusterConfig): NodeIdentity {
  const clusterDomain = config.kubelet["cluster-domain"] ?? "";
  return { id: nodeId, nodeName: name, hostName: name, addresses, serviceIps: [], clusterDomain, extraSans: [] };
}

/** Leaves out certificates of an external CA, whose key the cluster does not have. The administrator replaces them. */
export function signableRequests(
  secrets: SuppliedPki,
  requests: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(requests).filter(([name]) => {
      const issuer = certificateTable.find((row) => row.name === name)?.issuer ?? "self";
      return issuer === "self" || authorityOf(secrets, issuer) !== undefined;
    }),
  );
}

/** Returns the CA certificates and a certificate for each request. The keys stay on the worker. */
export function workerPki(
  all: SuppliedPki,
  claim: Named,
  requests: Readonly<Record<string, string>>,
  config: ClusterConfig,
  at: number,
  lifetimeMs?: number,
): SuppliedPki {
  const [address = ""] = claim.addresses;
  const node = identityOf(claim, config);
  const issued = Object.entries(requests).map(([name, csr]): [PkiKey, string] => {
    const row = certificateTable.find((candidate) => candidate.name === name);
    const issuer = row?.issuer ?? "self";
    if (row === undefined || issuer === "self") {
      throw new AppError("forbidden", `cannot sign a certificate ${JSON.stringify(name)} for ${claim.name}`);
    }
    const { [`${issuer}-crt` as const]: certificate = "", [`${issuer}-key` as const]: key = "" } = all;
    if (key === "") {
      throw new AppError(
        "conflict",
        `cannot sign the ${row.title} certificate of ${claim.name} (${address}): the cluster does not have ${issuer}-key`,
        { remedy: `Add ${name}-crt and ${name}-key to the join configuration.` },
      );
    }
    const authority = {
      certificate: readCertificates(certificate, `${issuer}-crt`)[0],
      privateKey: createPrivateKey(key),
    };
    const pem = signRequest(certificateRow(row.name).name, csr, {
      node,
      role: "worker",
      authority,
      now: new Date(at),
      ...(lifetimeMs === undefined ? {} : { lifetimeMs }),
    });
    return [`${row.name}-crt`, withChain(pem, row, all)];
  });
  return { "ca-crt": all["ca-crt"], "client-ca-crt": all["client-ca-crt"], ...Object.fromEntries(issued) };
}
