import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { execa } from "execa";
import { pino } from "pino";
import { describe, expect, test } from "vitest";
import { freePorts } from "../../../../../../datastore/test/support/free-ports.ts";
import type { ComponentSpec } from "../../../../../src/core/components/component.ts";
import { etcd, etcdData } from "../../../../../src/core/components/etcd.ts";
import { kubeApiserver } from "../../../../../src/core/components/kube-apiserver.ts";
import { kubeControllerManager } from "../../../../../src/core/components/kube-controller-manager.ts";
import type { ServiceSpec } from "../../../../../src/core/host/services/service-manager.ts";
import { createKubeClient } from "../../../../../src/core/kube/kube-client.ts";
import {
  type CertificateSigningRequest,
  certificateSigningRequests,
  configMaps,
  type Secret,
  secrets,
} from "../../../../../src/core/kube/resources.ts";
import { createLedger } from "../../../../../src/core/ledger/ledger.ts";
import { connectDatastore } from "../../../../../src/core/node/connections.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import { completeNodePki, kubeconfigFiles } from "../../../../../src/core/node/pki.ts";
import type { LocalNode } from "../../../../../src/core/node/record.ts";
import { changeNode } from "../../../../../src/core/node/spec.ts";
import { createCsr } from "../../../../../src/core/pki/csr.ts";
import { generateKey } from "../../../../../src/core/pki/keys.ts";
import { pemDecode } from "../../../../../src/core/pki/pem.ts";
import { isIssuedBy } from "../../../../../src/core/pki/verify.ts";
import { readCertificates } from "../../../../../src/core/pki/x509.ts";
import { sealClusterSecrets } from "../../../../../src/core/secrets/cluster-secrets.ts";
import { createSealFile } from "../../../../../src/core/secrets/seal.ts";
import { createAuthorities } from "../../../../../src/subsystems/certificates/rotate-ca/authorities.ts";
import { aPreparation, withoutEncryption } from "../../../../support/bootstrap-input.ts";
import { temporaryNode } from "../../../core/components/support.ts";

/** The tree that `npm start` and `npm test` stage. Without it the test is skipped. */
const staged = process.env.K8SD_STAGED;
const snap =
  staged === undefined
    ? resolve(import.meta.dirname, "../../../../../../../dist/snap")
    : (JSON.parse(staged) as { snap: string }).snap;
const signal = AbortSignal.timeout(600_000);
const components = [etcd, kubeApiserver, kubeControllerManager];

/** Runs programs as the service manager does, and restarts them as apply-config.ts does. */
function createPrograms(nodeOf: () => LocalNode) {
  const running = new Map<string, { readonly child: ChildProcess; readonly at: number; readonly args: string }>();
  const argsOf = ({ args }: ServiceSpec) => Object.entries(args).map((pair) => pair.join("="));

  async function start(component: ComponentSpec): Promise<void> {
    const { service } = component.render(nodeOf().spec);
    for (const file of service.files) await writeFileAtomic(file);
    const args = argsOf(service);
    const at = Date.now();
    const child = spawn(join(snap, "bin", component.name), args, { stdio: "ignore" });
    running.set(component.name, { child, at, args: args.join() });
    await component.ready(nodeOf().spec, signal);
  }

  async function stop(name: string): Promise<void> {
    const child = running.get(name)?.child;
    if (child === undefined || child.exitCode !== null) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  }

  async function isOutdated(component: ComponentSpec): Promise<boolean> {
    const { service } = component.render(nodeOf().spec);
    const known = running.get(component.name);
    const read = [...(service.credentials ?? []), ...(service.restartMarks ?? [])];
    const times = await Promise.all(
      read.map((path) =>
        stat(path).then(
          ({ mtimeMs }) => mtimeMs,
          () => 0,
        ),
      ),
    );
    return known === undefined || known.args !== argsOf(service).join() || times.some((time) => time > known.at);
  }

  return {
    start,
    async restartOutdated(): Promise<void> {
      for (const component of components) {
        if (!(await isOutdated(component))) continue;
        await stop(component.name);
        await start(component);
      }
    },
    files: {
      preview: async ({ name }: ServiceSpec) => {
        const component = components.find((each) => each.name === name);
        return { paths: component !== undefined && (await isOutdated(component)) ? ["outdated"] : [], edits: [] };
      },
      isOutdated: async () => false,
    },
    [Symbol.asyncDispose]: async () => {
      for (const { name } of [...components].reverse()) await stop(name);
    },
  };
}

describe.skipIf(!existsSync(join(snap, "bin/kube-apiserver")))("Kubernetes", () => {
  test("accepts old and new credentials until the old ones end, and signs with the new CAs", async () => {
    await using base = await temporaryNode();
    const [client = 0, peer = 0, secure = 0, manager = 0] = await freePorts(4);
    const { paths } = base.spec();
    const config = { "datastore-type": "etcd", "etcd-port": client, "etcd-peer-port": peer, "secure-port": secure };
    const { input } = aPreparation({ kubernetes: true, paths, config: { ...config, ...withoutEncryption } });
    if (input.datastore.engine !== "etcd") throw new Error("not etcd");
    let node = changeNode(input, {
      addresses: ["127.0.0.1"],
      datastore: {
        ...input.datastore,
        initialCluster: { state: "new", peers: { n1: `https://127.0.0.1:${peer}` } },
      },
      nodeConfig: {
        ...input.nodeConfig,
        extraArgs: {
          "kube-apiserver": { "--authorization-mode": "Node,RBAC" },
          "kube-controller-manager": { "--secure-port": String(manager) },
        },
      },
    });
    const pki = completeNodePki(node, {}, new Date());
    const seal = createSealFile(paths.sealKey);
    const sealed = { path: paths.clusterSecrets, content: sealClusterSecrets(pki.cluster, await seal()), mode: 0o600 };
    for (const file of [...pki.files, ...kubeconfigFiles(node.spec, pki), sealed]) await writeFileAtomic(file);
    await mkdir(etcdData(paths), { recursive: true, mode: 0o700 });
    await using programs = createPrograms(() => node);
    await programs.restartOutdated();

    await using datastore = await connectDatastore(node.spec);
    const member = { id: node.nodeId, name: "n1", role: "control-plane", addresses: ["127.0.0.1"] } as const;
    await createLedger(datastore).found(
      {
        cluster: { id: "c", epoch: 1, createdAt: Date.now() },
        member: { ...member, k8sdAddress: "127.0.0.1:6400" },
        config: node.config,
      },
      signal,
    );
    let sealKeys = 0;
    const kubeOf = async () => createKubeClient(await readFile(paths.kubeconfig.admin, "utf8"));
    const authorities = createAuthorities({
      host: {
        paths,
        services: { files: programs.files, statuses: async (names: []) => names.map(() => ({ state: "running" })) },
      },
      seal,
      now: Date.now,
      log: pino({ level: "silent" }),
      notices: createNotices(),
      kube: kubeOf,
      connections: () => ({ datastore: async () => connectDatastore(node.spec) }),
      sealKey: {
        state: async () => ({ id: String(sealKeys), "waiting-for": [] }),
        rotate: async () => {
          sealKeys += 1;
        },
      },
      isBusy: () => false,
      exclusive: createExclusive(),
      audit: { record: () => {} },
      auth: { revokeAllTokens: async () => 0, revokeCapiAuthToken: async () => false },
      identity: {
        commit: ({ node: next }: { node: LocalNode }) => {
          node = next;
        },
      },
      member: () => ({ id: node.nodeId, clusterId: "c", node }),
      renewed: () => {},
      runtime: { reload: async () => {} },
    } as never);
    const caller = { caller: { actor: "root", source: "unix" }, signal };
    const settle = async (): Promise<void> => {
      for (let rounds = 0; rounds < 40; rounds += 1) {
        await authorities.onControlPlane(signal);
        await programs.restartOutdated();
        const { phase, "finish-from": from } = await authorities.state(signal);
        if (phase === "none" || from !== undefined) return;
      }
      throw new Error(`it does not end: ${JSON.stringify(await authorities.state(signal))}`);
    };

    const copy = join(base.base, "copy.conf");
    const oldCa = join(base.base, "old-ca.crt");
    await writeFileAtomic({ path: copy, content: await readFile(paths.kubeconfig.admin, "utf8"), mode: 0o600 });
    await writeFileAtomic({ path: oldCa, content: pki.cluster["ca-crt"] ?? "", mode: 0o600 });
    const kubectl = async (...argv: string[]): Promise<string> => {
      const { stdout, stderr } = await execa(join(snap, "bin/kubectl"), argv, {
        reject: false,
        env: { KUBECONFIG: "" },
      });
      return `${stdout}${stderr}`;
    };
    /** A Pod knows the CA of its start. */
    const asPod = (token: string) =>
      kubectl(
        ...["--server", `https://127.0.0.1:${secure}`, "--certificate-authority", oldCa, "--token", token],
        ...["auth", "whoami", "-o", "jsonpath={.status.userInfo.username}"],
      );
    const name = "system:serviceaccount:default:default";
    const tokenOf = async (): Promise<string> => {
      using kube = await kubeOf();
      const { data } = await kube.get(secrets, { namespace: "default", name: "stored" }, { signal });
      return Buffer.from(data?.token ?? "", "base64").toString("utf8");
    };
    /** kube-controller-manager signs requests of clients. */
    const signerOf = async (request: string): Promise<string> => {
      using kube = await kubeOf();
      const csr = createCsr({ commonName: "ann" }, { dns: [], ip: [] }, generateKey());
      const spec = {
        request: btoa(csr),
        signerName: "kubernetes.io/kube-apiserver-client",
        usages: ["client auth"],
      } as const;
      await kube.create(certificateSigningRequests, { metadata: { name: request }, spec }, { signal });
      const approved = { type: "Approved", status: "True", reason: "Test", message: "" };
      const ref = { name: request, subresource: "approval" };
      await kube.patch(certificateSigningRequests, ref, { status: { conditions: [approved] } }, { signal });
      let found: CertificateSigningRequest = {};
      const issued = async () => {
        found = await kube.get(certificateSigningRequests, { name: request }, { signal });
        return found.status?.certificate ?? "";
      };
      await expect.poll(issued, { timeout: 120_000 }).not.toBe("");
      const [certificate] = readCertificates(atob(found.status?.certificate ?? ""), "certificate");
      const [old] = readCertificates(pki.cluster["client-ca-crt"] ?? "", "ca");
      return isIssuedBy(certificate, old) ? "old" : "new";
    };

    {
      using kube = await kubeOf();
      const annotations = { "kubernetes.io/service-account.name": "default" };
      const secret = { metadata: { name: "stored", namespace: "default", annotations } };
      const stored = { ...secret, type: "kubernetes.io/service-account-token" } as Secret;
      const account = () => kube.raw("/api/v1/namespaces/default/serviceaccounts/default", { signal }).catch(String);
      await expect.poll(account, { timeout: 120_000 }).toContain('"name":"default"');
      await kube.create(secrets, stored, { signal });
    }
    await expect.poll(tokenOf, { timeout: 120_000 }).not.toBe("");
    const oldToken = await tokenOf();
    expect(await asPod(oldToken)).toBe(name);
    expect(await signerOf("before")).toBe("old");

    await authorities.rotate({ action: "begin", force: false }, caller);
    await settle();
    expect(await kubectl("--kubeconfig", copy, "get", "namespace", "default", "-o", "name")).toBe("namespace/default");
    expect(await asPod(oldToken)).toBe(name);
    expect(await signerOf("between")).toBe("new");

    await authorities.rotate({ action: "finish", force: true }, caller);
    await settle();
    expect(await kubectl("--kubeconfig", copy, "get", "namespace", "default")).toMatch(
      /Unauthorized|logged in|certificate/,
    );
    expect(await asPod(oldToken)).toMatch(/Unauthorized|logged in/);
    await expect.poll(tokenOf, { timeout: 120_000 }).not.toMatch(new RegExp(`^$|^${oldToken}$`));
    expect(await asPod(await tokenOf())).toBe(name);
    expect(await signerOf("after")).toBe("new");
    using kube = await kubeOf();
    const ref = { namespace: "kube-system", name: "extension-apiserver-authentication" };
    const { data = {} } = await kube.get(configMaps, ref, { signal });
    for (const field of ["client-ca-file", "requestheader-client-ca-file"])
      expect(pemDecode("CERTIFICATE", data[field] ?? ""), field).toHaveLength(1);
  });
});
