import type { CertificateStatus, CertificatesStatusResponse } from "@k8sd/api-types";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { type MetricSample, prometheusText } from "@k8sd/lib/prometheus.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { timeText } from "@k8sd/lib/time-text.ts";
import { pkiFiles } from "../../core/components/certificates.ts";
import type { NodeContext } from "../../core/node/context.ts";
import { certificateFile, type IssuedRow, issuedRows, readUsedPair } from "../../core/node/own-certificates.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { authorityTable } from "../../core/pki/authority-table.ts";
import { type CertificateFacts, readFacts } from "../../core/pki/certificate-facts.ts";
import { certificateTable, shownName } from "../../core/pki/certificate-table.ts";
import type { SuppliedPki } from "../../core/pki/supplied.ts";
import { readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";

/** The authorities that clients know, in their order. The one of the datastore is not among them. */
const publicAuthorities = authorityTable.filter(({ managedDatastoreOnly }) => !managedDatastoreOnly);

/** Reads the certificates that the node's programs use now. */
export async function certificatesStatus(
  deps: Pick<NodeContext, "host" | "member" | "seal">,
): Promise<CertificatesStatusResponse> {
  const { node } = deps.member();
  const isWorker = node.spec.role === "worker";
  const secrets = isWorker
    ? {}
    : await reading("certificates authorities", async () => readClusterSecrets(deps.host.paths, await deps.seal()));
  const leaves = (isPublic: boolean) => {
    const rows = issuedRows(node).filter(({ publicName }) => (publicName !== undefined) === isPublic);
    return reading("node certificates", () => readLeaves(node, rows, secrets));
  };
  const certificates = await leaves(true);
  if (isWorker) return { certificates: [...certificates], "certificate-authorities": [] };
  const authorities = await reading("certificates authorities", async () =>
    publicAuthorities.flatMap(({ name }) => {
      const pem = secrets[`${name}-crt`];
      if (!pem) return [];
      const { commonName, notBefore, notAfter } = readFacts(pem, `${name}-crt`);
      const times = { issued: timeText(notBefore), expires: timeText(notAfter) };
      return [{ name: commonName, ...times, "externally-managed": !secrets[`${name}-key`] }];
    }),
  );
  const external = await reading("datastore certificates", () => readDatastoreClient(node));
  return {
    certificates: [...certificates, ...external],
    "certificate-authorities": authorities,
    "datastore-certificates": [...(await leaves(false))],
  };
}

async function readLeaves(
  node: LocalNode,
  rows: readonly IssuedRow[],
  secrets: SuppliedPki,
): Promise<readonly CertificateStatus[]> {
  const found = rows.map(async (row): Promise<readonly CertificateStatus[]> => {
    const pair = await readUsedPair(node, row);
    if (pair === undefined) return [];
    const facts = readFacts(pair.certificate, certificateFile(node, row, "crt"));
    return [statusOf(shownName(row), facts, !secrets[`${row.issuer}-key`] || pair.elsewhere !== undefined)];
  });
  return (await Promise.all(found)).flat();
}

/** An external etcd may need no client certificate. */
async function readDatastoreClient({ spec }: LocalNode): Promise<readonly CertificateStatus[]> {
  if (spec.datastore.engine !== "external") return [];
  const pem = await readTextIfThere(pkiFiles(spec.paths).etcdClient.crt);
  return pem === undefined ? [] : [statusOf("client", readFacts(pem, "datastore-client-crt"), true)];
}

function statusOf(name: string, facts: CertificateFacts, external: boolean): CertificateStatus {
  return {
    name,
    issued: timeText(facts.notBefore),
    expires: timeText(facts.notAfter),
    "certificate-authority": facts.issuerCommonName,
    "externally-managed": external,
  };
}

/** When each certificate expires, also those of the datastore and of k8sd's own API. */
export async function certificateMetrics(node: LocalNode): Promise<string> {
  const own = certificateTable.filter(({ issuer, roles }) => issuer === "self" && roles.includes(node.spec.role));
  const samples = [...issuedRows(node), ...own].map(async (row): Promise<MetricSample> => {
    const end = readUsedPair(node, row).then(
      (pair) => pair && readFacts(pair.certificate, row.name).notAfter.getTime() / 1000,
    );
    // The status names an unreadable file, and the other metrics stay.
    return { labels: { certificate: shownName(row) }, value: await end.catch(() => undefined) };
  });
  return prometheusText([
    {
      name: "k8sd_certificate_expiry_timestamp_seconds",
      help: "When the certificate of this node expires.",
      samples: await Promise.all(samples),
    },
  ]);
}

/** The first end of the node's certificates and authorities. */
export function firstExpiry(status: CertificatesStatusResponse): string {
  const ends = [...status.certificates, ...status["certificate-authorities"]].map(({ expires }) => expires);
  return ends.sort()[0] ?? "";
}

async function reading<T>(what: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    throw new AppError("internal", `failed to read ${what}: ${errorReport(error)}`, { cause: error });
  }
}
