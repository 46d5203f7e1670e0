import { readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { pino } from "pino";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createPaths } from "../../../../src/core/host/paths.ts";
import {
  type KubeconfigContent,
  type KubeconfigReference,
  readKubeconfig,
  renderKubeconfig,
} from "../../../../src/core/kube/kubeconfig.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { certificateFile, issuedRows, readPair, renewOwn } from "../../../../src/core/node/own-certificates.ts";
import { completeNodePki, kubeconfigFiles } from "../../../../src/core/node/pki.ts";
import type { LocalNode } from "../../../../src/core/node/record.ts";
import { changeNode } from "../../../../src/core/node/spec.ts";
import { readFacts } from "../../../../src/core/pki/certificate-facts.ts";
import { certificateRow, type PairName } from "../../../../src/core/pki/certificate-table.ts";
import { readClusterSecrets, sealClusterSecrets } from "../../../../src/core/secrets/cluster-secrets.ts";
import { createSealFile } from "../../../../src/core/secrets/seal.ts";
import { type RenewalDeps, renewCertificates } from "../../../../src/subsystems/certificates/renew-certificates.ts";
import { aPreparation } from "../../../support/bootstrap-input.ts";
import { createTestHost, type TestHost } from "../../../support/fake-host.ts";

const day = 86_400_000;
const signal = AbortSignal.timeout(240_000);
const start = Date.now();

describe("a control plane", () => {
  let host: TestHost;
  let node: LocalNode;
  let now: number;
  let renewed: number;
  let notices: ReturnType<typeof createNotices>;

  beforeEach(async () => {
    host = await createTestHost();
    const { root, snap, snapCommon } = host.paths;
    node = aPreparation({ kubernetes: true, paths: createPaths({ root, snap, snapCommon }) }).input;
    const pki = completeNodePki(node, {}, new Date(start));
    const seal = await createSealFile(host.paths.sealKey)();
    const sealed = { path: host.paths.clusterSecrets, content: sealClusterSecrets(pki.cluster, seal), mode: 0o600 };
    for (const file of [...pki.files, ...kubeconfigFiles(node.spec, pki), sealed]) await writeFileAtomic(file);
    now = start;
    renewed = 0;
    notices = createNotices();
  });
  afterEach(() => host[Symbol.asyncDispose]());

  /** The controller as after a start of the daemon. */
  const reconcile = (over?: Partial<RenewalDeps>): Promise<number> => create(over).reconcile(signal);
  const create = (over: Partial<RenewalDeps> = {}) =>
    renewCertificates({
      host,
      active: () => ({ id: node.nodeId, clusterId: "c", node }),
      isBusy: () => false,
      exclusive: createExclusive(),
      log: pino({ level: "silent" }),
      notices,
      now: () => now,
      seal: createSealFile(host.paths.sealKey),
      link: async () => undefined,
      renewed: () => {
        renewed += 1;
      },
      lifetimeMs: undefined,
      ...over,
    } as RenewalDeps);

  async function pairOf(name: PairName) {
    const pair = await readPair(node, certificateRow(name));
    if (pair === undefined) throw new Error(`no ${name}`);
    return { key: pair.key, ...readFacts(pair.certificate, name) };
  }

  test("renews all certificates after half of their lifetime, with the same keys and names", async () => {
    const names = issuedRows(node).map(({ name }) => name);
    const before = await Promise.all(names.map(pairOf));
    now = start + 140 * day;
    await reconcile();
    expect(await Promise.all(names.map(pairOf))).toEqual(before);
    expect(renewed).toBe(0);
    now = start + 183 * day;
    await reconcile();
    const after = await Promise.all(names.map(pairOf));
    expect(after.map(({ key, dns, ip }) => ({ key, dns, ip }))).toEqual(
      before.map(({ key, dns, ip }) => ({ key, dns, ip })),
    );
    expect(new Set(after.map(({ notAfter }) => Math.round((notAfter.getTime() - now) / day)))).toEqual(new Set([365]));
    expect(renewed).toBe(1);
    // Control planes that join get the shared certificates from here.
    const secrets = await readClusterSecrets(host.paths, await createSealFile(host.paths.sealKey)());
    const shared = await readFile(certificateFile(node, certificateRow("apiserver-kubelet-client"), "crt"), "utf8");
    expect(secrets["apiserver-kubelet-client-crt"]).toBe(shared);
    expect(notices.all()).toEqual([]);
  });

  test("restarts programs only when they would read their new client certificate too late", async () => {
    const { kubeconfig, kubernetes } = host.paths;
    const states = () =>
      Promise.all(
        [kubeconfig.kubelet, join(kubernetes, "pki/kubelet-client.pem"), kubeconfig.admin].map(
          async (path) => (await stat(path, { bigint: true })).mtimeNs,
        ),
      );
    const changed = async (at: number) => {
      const before = await states();
      now = at;
      await reconcile();
      return (await states()).map((time, index) => time !== before[index]);
    };
    expect(await changed(start + 200 * day)).toEqual([false, true, true]);
    // It was off until the certificates had expired.
    expect(await changed(start + 700 * day)).toEqual([true, true, true]);
    // Written by an earlier version.
    const { credentials: _file, ...embedded } = (await readKubeconfig(kubeconfig.kubelet)) as KubeconfigContent &
      KubeconfigReference;
    await writeFileAtomic({ path: kubeconfig.kubelet, content: renderKubeconfig(embedded), mode: 0o600 });
    const { key } = await pairOf("kubelet-client");
    expect(await changed(start + 900 * day)).toEqual([true, true, true]);
    expect(await readFile(kubeconfig.kubelet, "utf8")).toContain("client-certificate: pki/kubelet-client.pem");
    expect((await pairOf("kubelet-client")).key).toBe(key);
  });

  test("renews certificates that have expired, and those from a clock that was ahead", async () => {
    now = start + 3 * 365 * day;
    await reconcile();
    expect((await pairOf("etcd-server")).notAfter.getTime()).toBeGreaterThan(now);
    now = start + day;
    await reconcile();
    expect((await pairOf("etcd-server")).notBefore.getTime()).toBeLessThan(now);
  });

  test("renews a certificate that a crash separated from its key", async () => {
    const other = await readFile(certificateFile(node, certificateRow("kubelet"), "key"), "utf8");
    await writeFileAtomic({
      path: certificateFile(node, certificateRow("apiserver"), "key"),
      content: other,
      mode: 0o600,
    });
    await reconcile();
    expect((await pairOf("apiserver")).key).toBe(other);
    expect(renewed).toBe(1);
    await reconcile();
    expect(renewed).toBe(1);
  });

  test("gives the cluster the key of a shared certificate that an interrupted refresh left on the disk alone", async () => {
    const row = certificateRow("apiserver-kubelet-client");
    const other = await readFile(certificateFile(node, certificateRow("kubelet"), "key"), "utf8");
    await writeFileAtomic({ path: certificateFile(node, row, "key"), content: other, mode: 0o600 });
    await reconcile();
    const secrets = await readClusterSecrets(host.paths, await createSealFile(host.paths.sealKey)());
    expect(secrets["apiserver-kubelet-client-key"]).toBe(other);
    expect(secrets["apiserver-kubelet-client-crt"]).toBe(await readFile(certificateFile(node, row, "crt"), "utf8"));
  });

  test("adds a new cluster domain and the cluster's names to the certificate of kube-apiserver", async () => {
    const { config } = node;
    node = changeNode(node, {
      config: {
        ...config,
        apiserver: { ...config.apiserver, "extra-sans": ["api.example.org", "192.0.2.99"] },
        kubelet: { ...config.kubelet, "cluster-domain": "example.local" },
      },
    });
    const kubelet = await pairOf("kubelet");
    await reconcile();
    const { dns, ip } = await pairOf("apiserver");
    expect(dns).toEqual(expect.arrayContaining(["kubernetes.default.svc.example.local", "api.example.org"]));
    expect(ip).toContain("192.0.2.99");
    expect(await pairOf("kubelet")).toEqual(kubelet);
  });

  test("tells of certificates whose CA key the cluster does not have, and leaves them", async () => {
    const seal = await createSealFile(host.paths.sealKey)();
    const { "ca-key": _key, ...rest } = await readClusterSecrets(host.paths, seal);
    await writeFileAtomic({ path: host.paths.clusterSecrets, content: sealClusterSecrets(rest, seal), mode: 0o600 });
    const kubelet = await pairOf("kubelet");
    await reconcile();
    expect(notices.all()).toEqual([]);
    now = start + 200 * day;
    await reconcile();
    expect(notices.all()).toEqual([]);
    now = start + 310 * day;
    await reconcile();
    expect(await pairOf("kubelet")).toEqual(kubelet);
    expect((await pairOf("kubelet-client")).notAfter.getTime()).toBeGreaterThan(now + 200 * day);
    const [notice] = notices.all();
    expect(notice).toMatchObject({ name: "CertificatesRenewed", reason: "External", harmless: true });
    expect(notice?.message).toContain("apiserver, kubelet");
    now = start + 400 * day;
    await reconcile();
    expect(notices.all()[0]?.harmless).toBeUndefined();
  });

  test("renews the other certificates when one file is not readable, and names it", async () => {
    await writeFileAtomic({ path: host.paths.kubeconfig.admin, content: "users: []\n", mode: 0o600 });
    now = start + 200 * day;
    await reconcile();
    expect((await pairOf("kubelet")).notAfter.getTime()).toBeGreaterThan(now + 360 * day);
    const [notice] = notices.all();
    expect(notice).toMatchObject({ reason: "Unreadable", harmless: true });
    expect(notice?.message).toContain(host.paths.kubeconfig.admin);
  });

  test("names deleted certificates and keys, and issues them again at its next look", async () => {
    const before = await pairOf("apiserver");
    await rm(certificateFile(node, certificateRow("apiserver"), "crt"));
    await rm(certificateFile(node, certificateRow("etcd-server"), "key"));
    const controller = create();
    await controller.reconcile(signal);
    expect(notices.all()[0]?.message).toContain("apiserver.crt: it or its key is missing");
    now += 10_000;
    await controller.reconcile(signal);
    expect(await pairOf("apiserver")).toMatchObject({ dns: before.dns, ip: before.ip });
    expect((await pairOf("etcd-server")).key).toContain("PRIVATE KEY");
    expect(notices.all()).toEqual([]);
  });

  test("writes deleted kubeconfigs and emptied certificates again", async () => {
    const { admin, kubelet } = host.paths.kubeconfig;
    const before = await readFile(kubelet, "utf8");
    await Promise.all([rm(admin), rm(kubelet), rm(join(host.paths.pki, "kube-proxy-client.pem"))]);
    await writeFile(certificateFile(node, certificateRow("kubelet"), "crt"), "");
    const controller = create();
    await controller.reconcile(signal);
    expect(notices.all()[0]?.message).toContain("admin.conf: it or its key is missing");
    now += 10_000;
    await controller.reconcile(signal);
    expect(notices.all()).toEqual([]);
    expect(await readFile(kubelet, "utf8")).toBe(before);
    for (const name of ["admin-client", "kubelet-client", "kube-proxy-client", "kubelet"] as const) {
      expect((await pairOf(name)).key, name).toContain("PRIVATE KEY");
    }
  });

  test("a worker whose clock is wrong renews once, and tells it", async () => {
    const worker = changeNode(node, { role: "worker" });
    let asked = 0;
    const link = async () => ({
      ask: async (_call: string, { requests }: { requests: Record<string, string> }) => {
        asked += 1;
        const secrets = await readClusterSecrets(host.paths, await createSealFile(host.paths.sealKey)());
        return renewOwn(node, secrets, new Date(start), {
          rows: issuedRows(worker).filter(({ name }) => name in requests),
        });
      },
    });
    const active = () => ({ id: node.nodeId, clusterId: "c", node: worker });
    const controller = create({ active, link } as unknown as Partial<RenewalDeps>);
    now = start + 300 * day;
    await controller.reconcile(signal);
    await controller.reconcile(signal);
    expect(asked).toBe(1);
    expect(notices.all()).toMatchObject([{ name: "CertificatesRenewed", reason: "WrongClock" }]);
  });

  test("leaves certificates as they are while the clock is from before the CA, and tells it", async () => {
    const before = await pairOf("kubelet");
    now = Date.UTC(1970);
    const controller = create();
    await controller.reconcile(signal);
    expect(await pairOf("kubelet")).toEqual(before);
    expect(notices.all()).toMatchObject([
      { reason: "WrongClock", message: expect.stringContaining("shows 1970-01-01") },
    ]);
    const secrets = await readClusterSecrets(host.paths, await createSealFile(host.paths.sealKey)());
    await expect(renewOwn(node, secrets, new Date(now))).rejects.toThrow("the clock of this machine shows 1970-01-01");
    now = start;
    await controller.reconcile(signal);
    expect(notices.all()).toEqual([]);
  });

  test("keeps the names that only a certificate has when the node's address changes", async () => {
    const secrets = await readClusterSecrets(host.paths, await createSealFile(host.paths.sealKey)());
    const at = (publicAddress: string) => ({ ...node, spec: { ...node.spec, publicAddress } });
    const renew = async (to: LocalNode, former?: LocalNode) => {
      const { files, pki } = await renewOwn(to, secrets, new Date(start), former && { keepsNames: true, former });
      for (const { path, content } of files) await writeFile(path, content);
      return readFacts(pki["apiserver-crt"] ?? "", "apiserver").dns;
    };
    await renew(at("supplied.example"));
    expect(await renew(at("old.example"), node)).toContain("old.example");
    const names = await renew(at("new.example"), at("old.example"));
    expect(names).toContain("supplied.example");
    expect(names).toContain("new.example");
    expect(names).not.toContain("old.example");
  });

  test("tells why it cannot renew, and tries again", async () => {
    await rm(host.paths.clusterSecrets);
    now = start + 200 * day;
    await expect(reconcile()).rejects.toThrow("ENOENT");
    expect(notices.all()).toMatchObject([{ name: "CertificatesRenewed", reason: "NotRenewed", harmless: true }]);
  });

  test("tells of a CA that ends, instead of renewing ever more often", async () => {
    now = start + 19.9 * 365 * day;
    await reconcile();
    const { notAfter } = await pairOf("kubelet");
    now = notAfter.getTime() - day;
    renewed = 0;
    await reconcile();
    expect(renewed).toBe(0);
    expect(notices.all()).toMatchObject([{ reason: "AuthorityEnds", harmless: true }]);
  });
});
