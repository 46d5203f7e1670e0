import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { CertificatesStatusResponse } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readKubeconfig } from "../../../../src/core/kube/kubeconfig.ts";
import { issueCertificate } from "../../../../src/core/pki/certificate.ts";
import { readFacts } from "../../../../src/core/pki/certificate-facts.ts";
import { parseCsr } from "../../../../src/core/pki/csr.ts";
import { generateKey, privateKeyPem, publicKeyOf, readPrivateKey } from "../../../../src/core/pki/keys.ts";
import { readCertificates } from "../../../../src/core/pki/x509.ts";
import { call } from "../../core/http/fixtures.ts";
import { bootstrap, createNode, joinCluster, type TestNode, token } from "../membership/join/nodes.ts";

let founder: TestNode;
let worker: TestNode;
beforeAll(async () => {
  founder = await createNode("n1");
  await bootstrap(founder);
  worker = await createNode("w1");
  expect((await joinCluster(worker, await token(founder, { name: "", worker: true, ttl: 0 }))).json.error).toBe("");
});
afterAll(async () => {
  await worker?.[Symbol.asyncDispose]();
  await founder?.[Symbol.asyncDispose]();
});

const year = 365 * 86_400;
const filesOf = ({ paths }: TestNode) => ({
  kubelet: join(paths.pki, "kubelet.crt"),
  kubeletKey: join(paths.pki, "kubelet.key"),
  kubeletClient: join(paths.pki, "kubelet-client.pem"),
  proxyClient: join(paths.pki, "kube-proxy-client.pem"),
  kubeletConf: paths.kubeconfig.kubelet,
});

/** Names of the node's files that the work changes. */
async function changedBy(node: TestNode, work: () => Promise<unknown>): Promise<readonly string[]> {
  const files = Object.entries(filesOf(node));
  const read = () => Promise.all(files.map(([, path]) => readFile(path, "utf8")));
  const before = await read();
  await work();
  const after = await read();
  return files.flatMap(([name], index) => (before[index] === after[index] ? [] : [name]));
}

const refresh = (node: TestNode, body: object) => node.call("POST", "/1.0/k8sd/refresh-certs/run", body);
const statusOf = async (node: TestNode) =>
  (await node.call("GET", "/1.0/k8sd/certs-status")).json.metadata as CertificatesStatusResponse;

describe("certs-status", () => {
  test("lists a control plane's certificates and authorities in the contract's order", async () => {
    const { certificates, "certificate-authorities": authorities } = await statusOf(founder);
    const names = ["apiserver", "apiserver-kubelet-client", "front-proxy-client", "kubelet"];
    const files = ["admin.conf", "controller.conf", "kubelet.conf", "proxy.conf", "scheduler.conf"];
    expect(certificates.map(({ name }) => name)).toEqual([...names, ...files]);
    expect(certificates[0]).toEqual({
      name: "apiserver",
      expires: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/),
      "certificate-authority": "kubernetes-ca",
      "externally-managed": false,
      issued: expect.stringMatching(/^\d{4}-/),
    });
    expect(authorities.map(({ name }) => name)).toEqual(["kubernetes-ca", "kubernetes-ca-client", "front-proxy-ca"]);
  });

  test("lists credentials that somebody has put into a kubeconfig as managed elsewhere", async () => {
    const { kubeletConf, kubeletClient } = filesOf(founder);
    const text = await readFile(kubeletConf, "utf8");
    await writeFile(`${kubeletClient}.own`, await readFile(kubeletClient));
    await writeFile(kubeletConf, text.replaceAll("pki/kubelet-client.pem", `${kubeletClient}.own`));
    const { certificates } = await statusOf(founder);
    await writeFile(kubeletConf, text);
    expect(certificates.filter((each) => each["externally-managed"])).toMatchObject([{ name: "kubelet.conf" }]);
  });

  test("lists a worker's certificates as managed elsewhere", async () => {
    const { certificates, "certificate-authorities": authorities } = await statusOf(worker);
    expect(certificates.map(({ name, ...rest }) => [name, rest["externally-managed"]])).toEqual([
      ["kubelet", true],
      ["kubelet.conf", true],
      ["proxy.conf", true],
    ]);
    expect(authorities).toEqual([]);
  });
});

describe("refresh-certs", () => {
  test("plans with a seed, and refuses certificates that the node does not have", async () => {
    const plan = (node: TestNode, body: object) => node.call("POST", "/1.0/k8sd/refresh-certs/plan", body);
    expect((await plan(founder, {})).text).toMatch(/"seconds":\d+,"certificate-signing-requests":null/);
    expect((await plan(worker, {})).json.metadata).toMatchObject({ "certificate-signing-requests": [] });
    const wrong = await plan(worker, { certificates: ["apiserver"] });
    expect([wrong.status, wrong.json.error]).toEqual([
      400,
      expect.stringContaining(
        "failed to validate requested certificates: invalid certificates for worker node: apiserver",
      ),
    ]);
  });

  test.each([
    ["a control plane", () => founder],
    ["a worker", () => worker],
  ])("issues only the chosen certificates of %s, with new keys", async (_name, nodeOf) => {
    const node = nodeOf();
    const run = (certificates: readonly string[]) =>
      changedBy(node, async () => {
        const { json } = await refresh(node, { certificates, "expiration-seconds": 2 * year });
        expect(json.error).toBe("");
        const end = (json.metadata as { "expiration-seconds": number })["expiration-seconds"];
        expect(end - Date.now() / 1000).toBeGreaterThan(2 * year - 60);
      });
    expect(await run(["kubelet.conf"])).toEqual(["kubeletClient"]);
    expect(await run(["kubelet"])).toEqual(["kubelet", "kubeletKey"]);
    expect(await run([])).toEqual(["kubelet", "kubeletKey", "kubeletClient", "proxyClient"]);
    const { certificate = "", key = "" } = (await readKubeconfig(node.paths.kubeconfig.kubelet)) ?? {};
    expect(readCertificates(certificate, "crt")[0].checkPrivateKey(readPrivateKey(key, "key"))).toBe(true);
  });

  test.each([0, -5, 599])("refuses a lifetime of %i s on every node", async (seconds) => {
    for (const node of [founder, worker]) {
      const changed = await changedBy(node, async () => {
        const { status, json } = await refresh(node, { "expiration-seconds": seconds });
        expect([status, json.error]).toEqual([400, expect.stringContaining("at least 10 minutes")]);
      });
      expect(changed).toEqual([]);
    }
  });

  test("adds names to the API servers, and none to a worker", async () => {
    const order = { "expiration-seconds": year, certificates: ["kubelet"], "extra-sans": ["API.example.org"] };
    expect((await refresh(founder, order)).json.error).toBe("");
    const names = async () =>
      readFacts(await readFile(join(founder.paths.pki, "apiserver.crt"), "utf8"), "apiserver").dns;
    // The next command keeps the name.
    expect((await refresh(founder, { "expiration-seconds": year, certificates: ["apiserver"] })).json.error).toBe("");
    expect(await names()).toContain("api.example.org");
    const remove = (name: string) =>
      refresh(founder, { "expiration-seconds": year, certificates: ["apiserver"], "removed-sans": [name] });
    expect((await remove("kubernetes")).json.error).toContain("cannot remove kubernetes: nobody added this name");
    expect((await remove("api.example.org")).json.error).toBe("");
    expect(await names()).not.toContain("api.example.org");
    expect(await names()).toContain("kubernetes");
    const { status, json } = await refresh(worker, { ...order, "extra-sans": ["kubernetes"] });
    expect([status, json.error]).toEqual([
      400,
      expect.stringContaining("cannot add names to the certificate of a worker: kubernetes"),
    ]);
  });

  test("issues the datastore's certificates on request", async () => {
    const peer = async () =>
      (await statusOf(founder))["datastore-certificates"]?.find(({ name }) => name === "etcd-peer");
    const before = await peer();
    expect((await refresh(founder, { "expiration-seconds": 3 * year })).json.error).toBe("");
    expect(await peer()).toEqual(before);
    expect((await refresh(founder, { "expiration-seconds": 3 * year, certificates: ["etcd-peer"] })).json.error).toBe(
      "",
    );
    expect(Date.parse((await peer())?.expires ?? "") - Date.now()).toBeGreaterThan(2 * year * 1000);
  });

  test("accepts the own names of a worker, and leaves out loopback addresses", async () => {
    const order = { "expiration-seconds": year, "extra-sans": ["W1", "127.0.0.1"] };
    expect((await refresh(worker, order)).json.error).toBe("");
    expect(readFacts(await readFile(join(worker.paths.pki, "kubelet.crt"), "utf8"), "kubelet")).toMatchObject({
      dns: expect.arrayContaining(["w1"]),
      ip: expect.not.arrayContaining(["127.0.0.1"]),
    });
  });

  test.each([
    ["a control plane", () => founder],
    ["a worker", () => worker],
  ])("Cluster API renews the certificates of %s", async (_name, nodeOf) => {
    const node = nodeOf();
    await writeFile(node.paths.nodeToken, "a-token");
    const ask = async (path: string, body?: string) => {
      const headers = { "node-token": "a-token" };
      const answer = await call(node.address, "POST", `/1.0/x/capi/${path}`, {
        headers,
        ...(body === undefined ? {} : { body }),
      });
      expect(answer.json.error).toBe("");
      return answer;
    };
    const expiry = async () => {
      const { metadata } = (await ask("certificates-expiry")).json;
      return Date.parse((metadata as { "expiry-date": string })["expiry-date"]);
    };
    await refresh(node, { "expiration-seconds": 86_400 });
    expect(await expiry()).toBeLessThan(Date.now() + 90_000_000);
    // A client repeats the seed as it is, which is often too large for JavaScript.
    const [, seed] = /"seconds":(\d+)/.exec((await ask("refresh-certs/plan", "{}")).text) ?? [];
    await ask("refresh-certs/run", `{"seed":${seed},"expiration-seconds":${year}}`);
    expect(await expiry()).toBeGreaterThan(Date.now() + (year - 86_400) * 1000);
    await founder.call("POST", "/1.0/x/capi/set-auth-token", { token: "of-the-cluster" });
    const approval = { headers: { "capi-auth-token": "of-the-cluster" }, body: `{"seed":${seed}}` };
    expect((await call(founder.address, "POST", "/1.0/x/capi/refresh-certs/approve", approval)).json.error).toBe("");
  });

  test("requests a certificate for the present key, and takes it without the key", async () => {
    const { paths } = founder;
    const files = [join(paths.pki, "ca.crt"), join(paths.pki, "ca.key"), join(paths.pki, "kubelet.key")];
    const [ca = "", caKey = "", key = ""] = await Promise.all(files.map((file) => readFile(file, "utf8")));
    const { json } = await founder.call("POST", "/1.0/k8sd/certificates/request", { certificate: "kubelet" });
    const { names, publicKey, commonName } = parseCsr((json.metadata as { request: string }).request);
    expect(names.dns).toContain("n1");
    expect(commonName).toBe("system:node:n1");
    const certificate = issueCertificate(
      {
        subject: { commonName },
        names,
        publicKey,
        usages: ["server"],
        lifetimeMs: 86_400_000,
        now: new Date(),
      },
      { certificate: readCertificates(ca, "ca")[0], privateKey: readPrivateKey(caKey, "ca") },
    );
    const changed = await changedBy(founder, async () => {
      const answer = await founder.call("POST", "/1.0/k8sd/refresh-certs/update", { "kubelet-crt": certificate });
      expect(answer.json.error).toBe("");
    });
    expect(changed).toEqual(["kubelet"]);
    expect(await readFile(join(paths.pki, "kubelet.key"), "utf8")).toBe(key);
  });

  test("keeps the names that only a supplied certificate has, until they are removed", async () => {
    const path = (name: string) => join(founder.paths.pki, name);
    const request = async () => {
      const { json } = await founder.call("POST", "/1.0/k8sd/certificates/request", { certificate: "apiserver" });
      return parseCsr((json.metadata as { request: string }).request);
    };
    const { names, publicKey, commonName } = await request();
    const certificate = issueCertificate(
      {
        subject: { commonName },
        names: { ...names, dns: [...names.dns, "old.example.org"] },
        publicKey,
        usages: ["server"],
        lifetimeMs: 86_400_000,
        now: new Date(),
      },
      {
        certificate: readCertificates(await readFile(path("ca.crt"), "utf8"), "ca")[0],
        privateKey: readPrivateKey(await readFile(path("ca.key"), "utf8"), "ca"),
      },
    );
    await founder.call("POST", "/1.0/k8sd/refresh-certs/update", { "apiserver-crt": certificate });
    const namesAfter = async (more: object) => {
      const order = { "expiration-seconds": year, certificates: ["apiserver"], ...more };
      expect((await refresh(founder, order)).json.error).toBe("");
      return readFacts(await readFile(path("apiserver.crt"), "utf8"), "apiserver").dns;
    };
    expect(await namesAfter({})).toContain("old.example.org");
    expect((await request()).names.dns).toContain("old.example.org");
    expect(await namesAfter({ "removed-sans": ["Old.example.org"] })).not.toContain("old.example.org");
  });

  test("takes supplied certificates only when all of them fit", async () => {
    const { paths } = founder;
    const authority = {
      certificate: readCertificates(await readFile(join(paths.pki, "ca.crt"), "utf8"), "ca")[0],
      privateKey: readPrivateKey(await readFile(join(paths.pki, "ca.key"), "utf8"), "ca"),
    };
    const key = generateKey();
    const supplied = (dns: string) => ({
      "kubelet-crt": issueCertificate(
        {
          subject: { commonName: "own" },
          names: { dns: [dns], ip: [] },
          publicKey: publicKeyOf(key),
          usages: ["server"],
          lifetimeMs: 86_400_000,
          now: new Date(),
        },
        authority,
      ),
      "kubelet-key": privateKeyPem(key),
    });
    const update = (body: object) => founder.call("POST", "/1.0/k8sd/refresh-certs/update", body);
    const refused = await changedBy(founder, async () => {
      const { status, json } = await update({ ...supplied("other"), "apiserver-crt": "x" });
      expect(status).toBe(500);
      expect(json.error).toMatch(/^failed to verify certificates: [\s\S]*apiserver-crt[\s\S]*it is not valid for n1/);
    });
    expect(refused).toEqual([]);
    const right = supplied("n1");
    expect(await changedBy(founder, async () => expect((await update(right)).json.error).toBe(""))).toEqual([
      "kubelet",
      "kubeletKey",
    ]);
    expect(await readFile(join(paths.pki, "kubelet.crt"), "utf8")).toBe(right["kubelet-crt"]);
  });
});
