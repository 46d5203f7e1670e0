import { type ChildProcess, spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { connect } from "node:tls";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { describe, expect, test } from "vitest";
import { freePorts } from "../../../../../datastore/test/support/free-ports.ts";
import type { ComponentSpec } from "../../../../src/core/components/component.ts";
import { etcd, etcdData } from "../../../../src/core/components/etcd.ts";
import { kubeApiserver } from "../../../../src/core/components/kube-apiserver.ts";
import { kubeControllerManager } from "../../../../src/core/components/kube-controller-manager.ts";
import { kubeScheduler } from "../../../../src/core/components/kube-scheduler.ts";
import { createKubeClient } from "../../../../src/core/kube/kube-client.ts";
import { certificateFile, issuedRows, renewOwn } from "../../../../src/core/node/own-certificates.ts";
import { completeNodePki, kubeconfigFiles } from "../../../../src/core/node/pki.ts";
import type { LocalNode } from "../../../../src/core/node/record.ts";
import { changeNode } from "../../../../src/core/node/spec.ts";
import { certificateRow, type PairName } from "../../../../src/core/pki/certificate-table.ts";
import { aPreparation, withoutEncryption } from "../../../support/bootstrap-input.ts";
import { temporaryNode } from "./support.ts";

/** The tree that `npm start` and `npm test` stage. Without it the test is skipped. */
const staged = process.env.K8SD_STAGED;
const snap =
  staged === undefined
    ? resolve(import.meta.dirname, "../../../../../../dist/snap")
    : (JSON.parse(staged) as { snap: string }).snap;
const signal = AbortSignal.timeout(900_000);
/** Long enough for the start of kube-apiserver on a busy machine. */
const shortMs = 100_000;

/** The serial number of the certificate that a server shows in a new connection. */
async function shownAt(port: number): Promise<string> {
  const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
  socket.on("error", () => {});
  await once(socket, "secureConnect");
  const serial = socket.getPeerX509Certificate()?.serialNumber ?? "";
  socket.destroy();
  return serial;
}

async function aControlPlane(base: Awaited<ReturnType<typeof temporaryNode>>, ports: readonly number[]) {
  const [client = 0, peer = 0, secure = 0, scheduler = 0, controllers = 0] = ports;
  const { paths } = base.spec();
  const config = { "datastore-type": "etcd", "etcd-port": client, "etcd-peer-port": peer, "secure-port": secure };
  const { input } = aPreparation({ kubernetes: true, paths, config: { ...config, ...withoutEncryption } });
  if (input.datastore.engine !== "etcd") throw new Error("not etcd");
  const initialCluster = { state: "new", peers: { n1: `https://127.0.0.1:${peer}` } } as const;
  const extraArgs = {
    "kube-apiserver": { "--authorization-mode": "Node,RBAC" },
    "kube-scheduler": { "--bind-address": "127.0.0.1", "--secure-port": String(scheduler) },
    "kube-controller-manager": { "--bind-address": "127.0.0.1", "--secure-port": String(controllers) },
  };
  return changeNode(input, {
    addresses: ["127.0.0.1"],
    datastore: { ...input.datastore, initialCluster },
    nodeConfig: { ...input.nodeConfig, extraArgs },
  });
}

async function start(component: ComponentSpec, node: LocalNode): Promise<ChildProcess> {
  const { service } = component.render(node.spec);
  for (const file of service.files) await writeFileAtomic(file);
  const args = Object.entries(service.args).map((pair) => pair.join("="));
  const child = spawn(join(snap, "bin", component.name), args, { stdio: "ignore" });
  await component.ready(node.spec, signal);
  return child;
}

async function end(child: ChildProcess | undefined): Promise<void> {
  if (child === undefined || child.exitCode !== null) return;
  child.kill("SIGKILL");
  await once(child, "exit");
}

describe.skipIf(!existsSync(join(snap, "bin/kube-apiserver")))("renewed certificates", () => {
  test("are used by etcd and kube-apiserver without a restart, as servers and as clients", async () => {
    await using base = await temporaryNode();
    const ports = await freePorts(3);
    const node = await aControlPlane(base, ports);
    const pki = completeNodePki(node, {}, new Date());
    for (const file of [...pki.files, ...kubeconfigFiles(node.spec, pki)]) await writeFileAtomic(file);
    const renew = async (lifetimeMs: number) => {
      const renewed = await renewOwn(node, pki.cluster, new Date(), { rows: issuedRows(node), lifetimeMs });
      for (const file of renewed.files) await writeFileAtomic(file);
    };
    await mkdir(etcdData(node.spec.paths), { recursive: true, mode: 0o700 });
    await renew(shortMs);
    const expired = Date.now() + shortMs;
    let datastore: ChildProcess | undefined;
    let server: ChildProcess | undefined;
    try {
      datastore = await start(etcd, node);
      server = await start(kubeApiserver, node);
      await renew(3_600_000);
      const shown: readonly PairName[] = ["etcd-server", "etcd-peer", "apiserver"];
      for (const [index, name] of shown.entries()) {
        const pem = await readFile(certificateFile(node, certificateRow(name), "crt"), "utf8");
        const { serialNumber } = new X509Certificate(pem);
        await expect.poll(() => shownAt(ports[index] ?? 0), { timeout: 90_000, message: name }).toBe(serialNumber);
      }
      await expect.poll(() => Date.now(), { timeout: shortMs + 5_000 }).toBeGreaterThan(expired + 2_000);
      // kube-apiserver has to connect again, and its first client certificate has expired.
      await end(datastore);
      datastore = await start(etcd, node);
      using kube = createKubeClient(await readFile(node.spec.paths.kubeconfig.admin, "utf8"));
      const read = () => kube.raw("/api/v1/namespaces/default", { signal }).catch((error: unknown) => String(error));
      await expect.poll(read, { timeout: 60_000 }).toContain('"phase":"Active"');
      expect(server.exitCode).toBeNull();
    } finally {
      await end(server);
      await end(datastore);
    }
  });

  test("are used by kube-scheduler and kube-controller-manager without a restart", { timeout: 900_000 }, async () => {
    await using base = await temporaryNode();
    const node = await aControlPlane(base, await freePorts(5));
    const pki = completeNodePki(node, {}, new Date());
    for (const file of [...pki.files, ...kubeconfigFiles(node.spec, pki)]) await writeFileAtomic(file);
    await mkdir(etcdData(node.spec.paths), { recursive: true, mode: 0o700 });
    const rows = issuedRows(node).filter(({ name }) => /^kube-(scheduler|controller-manager)-client$/.test(name));
    const renew = async (lifetimeMs: number): Promise<readonly string[]> => {
      const { files } = await renewOwn(node, pki.cluster, new Date(), { rows, lifetimeMs });
      for (const file of files) await writeFileAtomic(file);
      return files.map(({ path }) => basename(path));
    };
    const started: ChildProcess[] = [];
    try {
      for (const component of [etcd, kubeApiserver]) started.push(await start(component, node));
      // Programs look for another certificate every five minutes.
      const shortLifeMs = 390_000;
      await renew(shortLifeMs);
      const expired = Date.now() + shortLifeMs;
      for (const component of [kubeScheduler, kubeControllerManager]) started.push(await start(component, node));
      expect(await renew(3_600_000)).toEqual(["kube-controller-manager-client.pem", "kube-scheduler-client.pem"]);
      using kube = createKubeClient(await readFile(node.spec.paths.kubeconfig.admin, "utf8"));
      for (const name of ["kube-scheduler", "kube-controller-manager"]) {
        const renewedAt = async (): Promise<number> => {
          const lease = await kube.raw(`/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`, {
            signal,
          });
          return Date.parse((JSON.parse(lease) as { spec: { renewTime: string } }).spec.renewTime);
        };
        await expect
          .poll(renewedAt, { timeout: shortLifeMs + 60_000, interval: 1_000 })
          .toBeGreaterThan(expired + 5_000);
      }
      expect(started.map(({ exitCode }) => exitCode)).toEqual([null, null, null, null]);
    } finally {
      for (const child of started.reverse()) await end(child);
    }
  });
});
