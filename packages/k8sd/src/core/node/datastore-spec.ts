import type { DatastoreReport } from "@k8sd/api-types";
import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { DatastoreSpec, NodeSpec } from "../components/component.ts";
import { datastoreKind } from "../components/datastore-kind.ts";
import type { LocalNode } from "./record.ts";

export type EtcdSpec = Extract<DatastoreSpec, { readonly engine: "etcd" }>;

export function etcdSpec({ datastore }: NodeSpec): EtcdSpec {
  if (datastore.engine === "etcd") return datastore;
  throw new AppError("internal", `cannot join a datastore of the kind ${datastore.engine}`);
}

/** The nodes of a cluster usually have k8sd on the same port. */
export function k8sdPortOf({ k8sdAddress }: NodeSpec): { readonly k8sdPort?: number } {
  const port = splitHostPort(k8sdAddress)?.port;
  return port === undefined ? {} : { k8sdPort: port };
}

/** The URL at which other etcd members reach this node. */
export function ownPeerUrl({ addresses: [address = ""] }: NodeSpec, { peerPort }: EtcdSpec): string {
  return peerUrl(address, peerPort);
}

export function peerUrl(address: string, port: number): string {
  return `https://${hostPort(address, port)}`;
}

/** The type of the cluster's datastore. Workers know it only from the cluster's configuration. */
export function engineName({ spec, config }: Pick<LocalNode, "spec" | "config">): DatastoreReport["engine"] {
  if (spec.role !== "worker") return datastoreKind(spec.datastore);
  return (config.datastore.type ?? "sqlite") as DatastoreReport["engine"];
}
