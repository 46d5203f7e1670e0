import { readFile } from "node:fs/promises";
import { StatusResponse } from "@k8sd/datastore/gen/etcd.ts";
import { hostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { apiserverDatastoreName } from "../pki/certificate-table.ts";
import { pkiFiles } from "./certificates.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { grpcCall } from "./grpc-probe.ts";
import { componentService } from "./service.ts";

/** An etcd member that was down replays its log first; a new one answers within a second. */
const readyMs = 60_000;

/** Short, because writes of the whole cluster may wait for the start. */
const lookMs = 25;

/** The keys that kube-apiserver may use: its objects and its compaction key. k8sd's keys are excluded. */
const apiserverKeys = ["/registry/", "compact_rev_key"];

function render(node: NodeSpec, initialRevision?: number) {
  const { paths, datastore } = node;
  if (datastore.engine !== "sqlite" && datastore.engine !== "postgres") {
    throw new AppError("internal", `cannot render k8s-datastore: the engine is ${datastore.engine}`);
  }
  const pki = pkiFiles(paths);
  const service = componentService(node, {
    name: "k8s-datastore",
    description: "Datastore of the cluster",
    first: true,
    mounts: [paths.datastore],
    args: {
      "--cert-file": pki.etcdServer.crt,
      "--client-cert-auth": "true",
      "--client-keys": `${apiserverDatastoreName}=${apiserverKeys.join(",")}`,
      "--data-dir": paths.datastore,
      "--database-url-file": datastore.engine === "postgres" ? paths.datastoreUrl : undefined,
      "--initial-revision": initialRevision === undefined ? undefined : String(initialRevision),
      "--key-file": pki.etcdServer.key,
      // Only kube-apiserver and k8sd on this node connect.
      "--listen-client-urls": `https://${hostPort(node.loopback, datastore.clientPort)}`,
      "--name": node.name,
      "--trusted-ca-file": pki.etcdCa.crt,
    },
  });
  return { service, directories: [{ path: paths.datastore, mode: 0o700, own: true }] };
}

/**
 * Waits until the datastore answers a status request on loopback.
 * @param client defaults to k8sd's own certificate
 */
export async function datastoreReady(
  name: string,
  node: NodeSpec,
  signal: AbortSignal,
  client?: { readonly cert: Buffer; readonly key: Buffer },
): Promise<void> {
  const { paths, datastore } = node;
  if (datastore.engine === "external") throw new AppError("internal", "an external datastore is no component");
  const { clientPort } = datastore;
  await poll(
    async (abort) => {
      const [ca, cert, key] = await Promise.all([
        readFile(pkiFiles(paths).etcdCa.crt),
        client?.cert ?? readFile(paths.datastoreClientCert),
        client?.key ?? readFile(paths.datastoreClientKey),
      ]);
      const answer = await grpcCall({
        target: { url: `https://${hostPort(node.loopback, clientPort)}`, ca, cert, key },
        method: "/etcdserverpb.Maintenance/Status",
        signal: abort,
      });
      // Without a leader etcd answers status requests, but no reads or writes.
      if (datastore.engine === "etcd" && StatusResponse.decode(answer).leader === 0n) {
        throw new Error("it has no leader: too few members can reach each other");
      }
      return true;
    },
    {
      what: `see ${name} ready`,
      deadlineMs: readyMs,
      intervalMs: lookMs,
      signal,
      remedy: `Look at the log of ${name}.`,
    },
  );
}

export const k8sDatastore: ComponentSpec = {
  name: "k8s-datastore",
  wanted: (node) => node.role === "control-plane" && ["sqlite", "postgres"].includes(node.datastore.engine),
  render: (node) => render(node),
  ready: (node, signal) => datastoreReady("k8s-datastore", node, signal),
};

/** An empty datastore that takes over another one's content: revisions before `initialRevision` count as compacted. */
export function newK8sDatastore(initialRevision: number): ComponentSpec {
  return { ...k8sDatastore, render: (node) => render(node, initialRevision) };
}
