import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { changeClusterSecrets } from "../../../core/secrets/cluster-secrets.ts";
import type { Seal } from "../../../core/secrets/seal.ts";

/** Writes the URL with the password for k8s-datastore. */
export async function writeDatabaseUrl({ datastoreUrl }: Pick<Paths, "datastoreUrl">, url: string): Promise<void> {
  await writeFileAtomic({ path: datastoreUrl, content: url, mode: 0o600 });
}

export async function removeDatabaseUrl({ datastoreUrl }: Pick<Paths, "datastoreUrl">): Promise<void> {
  await removeFile(datastoreUrl);
}

/**
 * Stores the URL with the cluster's secrets, which joining control planes receive.
 * @param url undefined when the cluster no longer uses a database
 */
export async function sealDatabaseUrl(
  paths: Pick<Paths, "clusterSecrets">,
  url: string | undefined,
  seal: Seal,
): Promise<void> {
  await changeClusterSecrets(paths, seal, ({ "datastore-url": _url, ...others }) =>
    url === undefined ? others : { ...others, "datastore-url": url },
  );
}
