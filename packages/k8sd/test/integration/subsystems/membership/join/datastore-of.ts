import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { pkiFiles } from "../../../../../src/core/components/certificates.ts";
import type { TestNode } from "./nodes.ts";

/** Connects to the k8s-datastore of a control plane. */
export async function datastoreOf({ paths }: TestNode): Promise<Datastore> {
  const read = (path: string) => readFile(path, "utf8");
  const args = await read(join(paths.args, "k8s-datastore"));
  const port = /--listen-client-urls=\S*?:(\d+)/.exec(args)?.[1];
  const [ca, cert, key] = await Promise.all(
    [pkiFiles(paths).etcdCa.crt, paths.datastoreClientCert, paths.datastoreClientKey].map(read),
  );
  const tls = { ca: ca ?? "", cert: cert ?? "", key: key ?? "" };
  return createEtcdClient({ endpoints: [`https://127.0.0.1:${port}`], tls });
}
