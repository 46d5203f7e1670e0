import { readFile } from "node:fs/promises";
import type { ClientTls, EtcdClientOptions } from "@k8sd/datastore/client/channel.ts";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { hostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { pkiFiles } from "../components/certificates.ts";
import type { NodeSpec } from "../components/component.ts";
import { createKubeClient, type KubeClient } from "../kube/kube-client.ts";
import type { EtcdAccess } from "../pki/supplied.ts";

/** Connections of this node to its cluster, opened at their first use and closed together. */
export interface Connections extends AsyncDisposable {
  datastore(): Promise<Datastore>;
  /** Connects to this node's API server with the administrator's certificate. */
  kube(): Promise<KubeClient>;
  /** Uses the node's new certificates from the next call on. Calls under way continue. */
  renew(): void;
}

/** Longer than any operation uses a connection. */
const renewedMs = 900_000;

/** Addresses of other control planes whose etcd holds the same data. */
type Peers = () => readonly string[];

/**
 * Connects k8sd to the datastore of a node's spec, and to its peers' datastores while its own is unavailable.
 * @param peers defaults to none
 */
export async function connectDatastore(spec: NodeSpec, peers?: Peers): Promise<Datastore> {
  return createEtcdClient(await datastoreOptions(spec, peers));
}

export async function datastoreOptions(spec: NodeSpec, peers: Peers = () => []): Promise<EtcdClientOptions> {
  refuseOnWorker(spec, "the datastore");
  const { datastore } = spec;
  return {
    endpoints: datastore.endpoints,
    tls: await clientTls(spec),
    ...(datastore.engine === "etcd"
      ? { others: () => peers().map((address) => `https://${hostPort(address, datastore.clientPort)}`) }
      : {}),
  };
}

/** Reads the user's TLS settings; an empty text counts as absent. */
export function tlsOf(access: EtcdAccess): ClientTls {
  const known = {
    ca: access["datastore-ca-crt"],
    cert: access["datastore-client-crt"],
    key: access["datastore-client-key"],
  };
  return Object.fromEntries(Object.entries(known).filter(([, pem]) => pem !== undefined && pem !== ""));
}

/** The CA and client certificate for the datastore. For an external one, the user supplied them. */
export async function clientTls({ paths, datastore }: Pick<NodeSpec, "paths" | "datastore">): Promise<ClientTls> {
  const pki = pkiFiles(paths);
  const files =
    datastore.engine === "external"
      ? {
          ...(datastore.ca ? { ca: pki.etcdCa.crt } : {}),
          ...(datastore.clientCertificate ? { cert: pki.etcdClient.crt, key: pki.etcdClient.key } : {}),
        }
      : { ca: pki.etcdCa.crt, cert: paths.datastoreClientCert, key: paths.datastoreClientKey };
  const read = Object.entries(files).map(async ([name, path]) => [name, await readFile(path)] as const);
  return Object.fromEntries(await Promise.all(read));
}

async function connectKube(spec: NodeSpec): Promise<KubeClient> {
  refuseOnWorker(spec, "the API server as its administrator");
  return createKubeClient(await readFile(spec.paths.kubeconfig.admin, "utf8"));
}

function refuseOnWorker({ role }: NodeSpec, what: string): void {
  if (role !== "worker") return;
  throw new AppError("forbidden", `cannot connect to ${what}: this node is a worker`, {
    remedy: "Run the command on a control plane.",
  });
}

/** @param check throws while the datastore must not be used */
export function createConnections(spec: NodeSpec, peers: Peers, check?: () => void): Connections {
  let datastore: Promise<Datastore> | undefined;
  let kube: Promise<KubeClient> | undefined;
  const former = new Set<() => Promise<void>>();
  /** Forgets a failed attempt, because the certificate may exist the next time. */
  const once = <T>(attempt: Promise<T>, forget: () => void): Promise<T> => {
    attempt.catch(forget);
    return attempt;
  };
  async function close(ours: typeof datastore, theirs: typeof kube): Promise<void> {
    const [store, client] = await Promise.allSettled([ours, theirs]);
    if (store.status === "fulfilled") await store.value?.[Symbol.asyncDispose]();
    if (client.status === "fulfilled") client.value?.[Symbol.dispose]();
  }
  return {
    datastore: async () => {
      check?.();
      datastore ??= once(connectDatastore(spec, peers), () => {
        datastore = undefined;
      });
      return datastore;
    },
    kube: () => {
      kube ??= once(connectKube(spec), () => {
        kube = undefined;
      });
      return kube;
    },
    renew: () => {
      const [ours, theirs] = [datastore, kube];
      [datastore, kube] = [undefined, undefined];
      const end = async (): Promise<void> => {
        clearTimeout(timer);
        former.delete(end);
        await close(ours, theirs);
      };
      const timer = setTimeout(() => void end(), renewedMs);
      former.add(end);
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all([close(datastore, kube), ...[...former].map((end) => end())]);
    },
  };
}
