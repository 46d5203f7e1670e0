import { join } from "node:path";
import { hostPort } from "@k8sd/lib/address.ts";
import type { ComponentSpec, DatastoreSpec, NodeSpec } from "../../../core/components/component.ts";
import { etcd, etcdData, loopbackOnlyEtcd } from "../../../core/components/etcd.ts";
import { k8sDatastore, newK8sDatastore } from "../../../core/components/k8s-datastore.ts";
import { defaultPorts } from "../../../core/config/defaults.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { peerUrl } from "../../../core/node/datastore-spec.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { changeNode } from "../../../core/node/spec.ts";
import type { Destination } from "./destination.ts";
import type { ManagedEngine, MigrateInput, MovableEngine } from "./plan.ts";

/**
 * Returns the node with another datastore at the same address.
 * @param server URL of a database, without the password
 */
export function withEngine(before: LocalNode, engine: MovableEngine, server = ""): LocalNode {
  const { config } = before;
  const { "external-servers": _servers, "external-access": _access, ...datastore } = config.datastore;
  const record =
    engine === "postgres"
      ? { ...datastore, type: "external", "external-servers": [server] }
      : { ...datastore, type: engine };
  return changeNode(before, {
    config: { ...config, datastore: record },
    datastore: datastoreSpec(before, engine, server),
  });
}

/** Returns the node with an external etcd. */
export function withExternalEtcd({ servers, access }: NonNullable<Destination["etcd"]>, before: LocalNode): LocalNode {
  const { config } = before;
  const datastore: DatastoreSpec = {
    engine: "external",
    endpoints: servers,
    ca: Boolean(access["datastore-ca-crt"]),
    clientCertificate: Boolean(access["datastore-client-crt"]),
  };
  const { "external-access": _before, ...others } = config.datastore;
  const record = { ...others, type: "external", "external-servers": [...servers] };
  return changeNode(before, { config: { ...config, datastore: record }, datastore });
}

function datastoreSpec({ spec, config }: LocalNode, engine: MovableEngine, server: string): DatastoreSpec {
  const { datastore } = spec;
  const clientPort =
    "clientPort" in datastore ? datastore.clientPort : (config.datastore["etcd-port"] ?? defaultPorts.etcd);
  // kube-apiserver used another address, so it is restarted.
  const endpoints =
    datastore.engine === "external" ? [`https://${hostPort(spec.loopback, clientPort)}`] : datastore.endpoints;
  if (engine === "sqlite") return { engine, endpoints, clientPort };
  if (engine === "postgres") return { engine, endpoints, clientPort, server };
  const peerPort = config.datastore["etcd-peer-port"] ?? defaultPorts.etcdPeer;
  const [address = spec.loopback] = spec.addresses;
  // If the node loses its data, its etcd must not start a new cluster.
  const initialCluster = { state: "existing", peers: { [spec.name]: peerUrl(address, peerPort) } } as const;
  return { engine, endpoints, clientPort, peerPort, initialCluster };
}

/** Returns the node with its datastore on another port of loopback. */
export function onPort(spec: NodeSpec, clientPort: number): NodeSpec {
  const endpoints = [`https://${hostPort(spec.loopback, clientPort)}`];
  return { ...spec, datastore: { ...spec.datastore, endpoints, clientPort } as DatastoreSpec };
}

export function engineOf(spec: NodeSpec): ComponentSpec {
  return spec.datastore.engine === "etcd" ? etcd : k8sDatastore;
}

/** The datastore listening only on loopback. */
export function loopbackOnlyEngineOf(spec: NodeSpec): ComponentSpec {
  return spec.datastore.engine === "etcd" ? loopbackOnlyEtcd(etcdData(spec.paths)) : k8sDatastore;
}

/**
 * The new datastore while the old one runs. When both use the same program, the new one has another service name.
 * @param initialRevision for an empty datastore
 */
export function targetOf({ before, after }: MigrateInput, initialRevision?: number): ComponentSpec {
  if (after.spec.datastore.engine === "etcd") return loopbackOnlyEngineOf(after.spec);
  const component = initialRevision === undefined ? k8sDatastore : newK8sDatastore(initialRevision);
  return engineOf(before.spec).name === component.name ? named(component, `${component.name}-new`) : component;
}

function named(component: ComponentSpec, name: string): ComponentSpec {
  const render: ComponentSpec["render"] = (node) => {
    const rendered = component.render(node);
    return { ...rendered, service: { ...rendered.service, name } };
  };
  return { ...component, name, render };
}

/** The data of a datastore, without the backups beside it. */
export function dataOf(paths: Pick<Paths, "etcd" | "datastore">, engine: ManagedEngine): string {
  return engine === "etcd" ? etcdData(paths) : paths.datastore;
}

/** Directory in which the data of a new etcd is created. */
export const scratchOf = (paths: Paths): string => join(paths.etcd, "migration");
