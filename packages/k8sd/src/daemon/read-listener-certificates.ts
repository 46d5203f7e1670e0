import { readFile } from "node:fs/promises";
import { errorText } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import type { Core } from "../core/core.ts";
import type { TlsCertificates } from "../core/http/listeners.ts";
import { apiPairsOf, serverNameFor } from "../core/pki/api-certificate.ts";
import { fingerprint } from "../core/pki/fingerprint.ts";
import { readClusterSecrets } from "../core/secrets/cluster-secrets.ts";

/** Tokens pin the cluster's certificate, which only control planes have. Workers use a certificate of their own. */
export async function readListenerCertificates({
  paths,
  seal,
  log,
}: Pick<Core, "paths" | "seal" | "log">): Promise<TlsCertificates> {
  const read = (path: string) => readFile(path, "utf8");
  if (!(await exists(paths.clusterKey)))
    return { cert: await read(paths.serverCert), key: await read(paths.serverKey) };
  const secrets = await seal()
    .then((opened) => readClusterSecrets(paths, opened))
    .catch((error: unknown) => {
      log.warn({ error: errorText(error) }, "Cannot read earlier API certificates");
      return {};
    });
  const pairs = apiPairsOf(secrets).map(({ certificate, key }) => ({ cert: certificate, key }));
  const cert = await read(paths.clusterCert);
  // After a crash during a replacement, the two files may not match.
  const key = pairs.find((pair) => pair.cert === cert)?.key ?? (await read(paths.clusterKey));
  return { cert, key, byName: new Map(pairs.map((pair) => [serverNameFor(fingerprint(pair.cert)), pair])) };
}
