import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { pkiFiles } from "../components/certificates.ts";
import type { NodeSpec } from "../components/component.ts";
import type { Paths } from "../host/paths.ts";
import type { EtcdAccess } from "../pki/supplied.ts";
import { clientTls, tlsOf } from "./connections.ts";

/** The credentials for an external etcd as this control plane has them in files; empty for another datastore. */
export async function readAccessFiles(spec: Pick<NodeSpec, "paths" | "datastore">): Promise<EtcdAccess> {
  if (spec.datastore.engine !== "external") return {};
  const { ca, cert, key } = await clientTls(spec);
  return {
    ...(ca && { "datastore-ca-crt": ca.toString() }),
    ...(cert && { "datastore-client-crt": cert.toString() }),
    ...(key && { "datastore-client-key": key.toString() }),
  };
}

export function accessPaths(paths: Paths): readonly string[] {
  const { etcdCa, etcdClient } = pkiFiles(paths);
  return [etcdCa.crt, etcdClient.crt, etcdClient.key];
}

/** Removes the files of absent credentials. */
export async function writeAccessFiles(paths: Paths, access: EtcdAccess): Promise<void> {
  const contents = [access["datastore-ca-crt"], access["datastore-client-crt"], access["datastore-client-key"]];
  for (const [index, path] of accessPaths(paths).entries()) {
    const content = contents[index];
    if (content) await writeFileAtomic({ path, content, mode: 0o600 });
    else await removeFile(path);
  }
}

/** Connects with credentials that may not be in the files yet. */
export function connectExternal(servers: readonly string[], access: EtcdAccess): Datastore {
  return createEtcdClient({ endpoints: servers, tls: tlsOf(access) });
}

/** ID of the credentials that a node uses; undefined for those of the bootstrap and for another datastore. */
export function accessId({ datastore }: Pick<NodeSpec, "datastore">): string | undefined {
  return datastore.engine === "external" ? datastore.access : undefined;
}
