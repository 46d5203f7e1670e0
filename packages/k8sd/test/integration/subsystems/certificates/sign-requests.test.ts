import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { pino } from "pino";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "vitest";
import { createKubeClient, type KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { certificateSigningRequests, events } from "../../../../src/core/kube/resources.ts";
import { nodeIdOf } from "../../../../src/core/node/key.ts";
import { completeNodePki } from "../../../../src/core/node/pki.ts";
import { readFacts } from "../../../../src/core/pki/certificate-facts.ts";
import { createCsr } from "../../../../src/core/pki/csr.ts";
import { generateKey } from "../../../../src/core/pki/keys.ts";
import {
  changeClusterSecrets,
  readClusterSecrets,
  sealClusterSecrets,
} from "../../../../src/core/secrets/cluster-secrets.ts";
import { createSealFile } from "../../../../src/core/secrets/seal.ts";
import { approveRequests } from "../../../../src/subsystems/certificates/approve.ts";
import {
  createWorkerSigning,
  type WorkerSigningDeps,
} from "../../../../src/subsystems/certificates/sign-for-worker.ts";
import { type RequestSignerDeps, signRequests } from "../../../../src/subsystems/certificates/sign-requests.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";
import { createTestHost, type TestHost } from "../../../support/fake-host.ts";
import { startApiServer, type TestApiServer } from "../../core/kube/api-server.ts";
import { createTestCluster, type TestCluster } from "../membership/tokens/support.ts";

const signal = AbortSignal.timeout(240_000);
const node = aBootstrapInput({ kubernetes: true });
const path = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
let cluster: TestCluster;
let host: TestHost;
let api: TestApiServer;
let kube: KubeClient;

beforeAll(async () => {
  cluster = await createTestCluster();
  host = await createTestHost();
  const { cluster: secrets } = completeNodePki(node, {}, new Date());
  const content = sealClusterSecrets(secrets, await createSealFile(host.paths.sealKey)());
  await writeFileAtomic({ path: host.paths.clusterSecrets, content, mode: 0o600 });
});
afterAll(async () => {
  await host?.[Symbol.asyncDispose]();
  await cluster?.[Symbol.asyncDispose]();
});
beforeEach(async () => {
  api = await startApiServer();
  kube = createKubeClient(api.kubeconfig);
});
afterEach(async () => {
  kube[Symbol.dispose]();
  await api[Symbol.asyncDispose]();
});

const key = "ab".repeat(32);
const w1 = {
  id: nodeIdOf(key),
  publicKeyFingerprint: key,
  name: "w1",
  role: "worker",
  state: "active",
  addresses: ["10.0.0.2"],
  k8sdAddress: "10.0.0.2:6400",
};

/** Creates a request of the node w1, and answers as the signer does with this configuration. */
async function answerTo(spec: object, conditions: readonly object[], annotations = {}, members = [w1]) {
  const subject = { commonName: "system:node:w1", organization: "system:nodes" };
  const csr = createCsr(subject, { dns: ["w1"], ip: ["10.0.0.2"] }, generateKey());
  const request = {
    signerName: "k8sd.io/kubelet-serving",
    username: "system:node:w1",
    groups: ["system:nodes"],
    usages: ["digital signature", "key encipherment", "server auth"],
    request: btoa(csr),
    ...spec,
  };
  const object = { metadata: { name: "r1" }, spec: request, status: { conditions } };
  api.put(`${path}/r1`, object);
  const controller = signRequests({
    host,
    log: pino({ level: "silent" }),
    now: Date.now,
    seal: createSealFile(host.paths.sealKey),
    members: () => members,
    kube: async () => kube,
    datastore: async () => cluster.controlPlane().datastore,
    node: () => ({ ...node, config: { ...node.config, annotations } }),
  } as unknown as RequestSignerDeps);
  while ((await controller.reconcile(signal)) === 0);
  return (await kube.get(certificateSigningRequests, { name: "r1" }, { signal })).status;
}

const approved = [{ type: "Approved", status: "True" }];
const auto = { "k8sd/v1alpha1/csrsigning/auto-approve": "true" };

test("signs an approved request of a node with the node's names", async () => {
  const { certificate = "" } = (await answerTo({ expirationSeconds: 86_400 }, approved)) ?? {};
  const facts = readFacts(atob(certificate), "certificate");
  expect(facts).toMatchObject({ commonName: "system:node:w1", issuerCommonName: "kubernetes-ca", dns: ["w1"] });
  expect(Math.round((facts.notAfter.getTime() - Date.now()) / 3_600_000)).toBe(24);
});

test("waits for an approval, unless the cluster approves requests by itself", async () => {
  expect(await answerTo({}, [])).toEqual({ conditions: [] });
  const status = await answerTo({}, [], auto);
  expect(status?.conditions).toMatchObject([{ type: "Approved", reason: "K8sdApprove" }]);
  expect(status?.certificate).toBeDefined();
});

test("Cluster API can approve the requests of a worker by their seed", async () => {
  const seed = 2n ** 62n + 1n;
  const name = `k8sd-${seed}-worker-kubelet-client`;
  api.put(`${path}/${name}`, { metadata: { name } });
  await approveRequests(seed, kube, signal);
  await approveRequests(seed, kube, signal);
  const { status } = await kube.get(certificateSigningRequests, { name }, { signal });
  expect(status?.conditions).toMatchObject([{ type: "Approved", status: "True", reason: "ApprovedByCK8sCAPI" }]);
});

test("says that a CA of the user has to sign", async () => {
  const seal = await createSealFile(host.paths.sealKey)();
  const { "ca-key": caKey } = await readClusterSecrets(host.paths, seal);
  await changeClusterSecrets(host.paths, seal, (known) => ({ ...known, "ca-key": "" }));
  const status = await answerTo({}, [], auto);
  const admin = createCsr(
    { commonName: "system:node:w1", organization: "system:masters" },
    { dns: [], ip: [] },
    generateKey(),
  );
  const refused = await answerTo({ request: btoa(admin) }, [], auto);
  await changeClusterSecrets(host.paths, seal, (known) => ({ ...known, "ca-key": caKey }));
  expect(refused?.conditions).toMatchObject([{ type: "Denied" }]);
  expect(status?.conditions).toMatchObject([{ type: "Approved" }, { type: "Failed", reason: "MissingCAKey" }]);
});

test("leaves requests for other signers", async () => {
  expect(await answerTo({ signerName: "kubernetes.io/kubelet-serving" }, approved, auto)).toEqual({
    conditions: approved,
  });
});

test.each([
  ["another user's", { username: "ann" }, "no node made it"],
  ["that of a node without a membership", { username: "system:node:w2" }, "w2 is not a member of this cluster"],
  ["one with other usages", { usages: ["client auth"] }, "its usages are not"],
  [
    "one for a foreign name",
    { request: btoa(createCsr({ commonName: "system:node:w1" }, { dns: ["kubernetes"], ip: [] }, generateKey())) },
    "kubernetes is not a name or address of the node",
  ],
  ["an unreadable one", { request: btoa("x") }, "cannot use the certificate request"],
  ["one for a second", { expirationSeconds: 1 }, "at least 10 minutes"],
])("refuses %s with the reason, also after an approval", async (_what, spec, reason) => {
  const failed = await answerTo(spec, approved);
  expect(failed).toEqual({
    conditions: [
      ...approved,
      { type: "Failed", status: "True", reason: "K8sdDeny", message: expect.stringContaining(reason) },
    ],
  });
  const denied = await answerTo(spec, [], auto);
  expect(denied?.conditions).toMatchObject([{ type: "Denied", message: expect.stringContaining(reason) }]);
  const shown = await kube.list(events, { namespace: "default", signal });
  expect(shown.items.at(-1)).toMatchObject({
    type: "Warning",
    reason: "K8sdDeny",
    message: expect.stringContaining(reason),
    involvedObject: { kind: "CertificateSigningRequest", name: "r1" },
  });
});

test.each([
  ["a control plane", [w1, { ...w1, id: "n2", name: "n2", role: "control-plane" }], "cannot use the address of n2"],
  ["the Service kubernetes", [{ ...w1, addresses: ["10.0.0.2", "10.152.183.1"] }], "the API server uses 10.152.183.1"],
])(
  "refuses the request and the renewal of a worker that is recorded with the address of %s",
  async (_whose, members, reason) => {
    const message = expect.stringContaining(reason);
    expect(await answerTo({}, approved, {}, members)).toEqual({
      conditions: [...approved, { type: "Failed", status: "True", reason: "K8sdDeny", message }],
    });
    const subject = { commonName: "system:node:w1", organization: "system:nodes" };
    const kubelet = createCsr(subject, { dns: ["w1"], ip: [] }, generateKey());
    const renew = (recorded: readonly object[]) =>
      createWorkerSigning({
        paths: host.paths,
        seal: createSealFile(host.paths.sealKey),
        now: Date.now,
        member: () => ({ node }),
        roster: { members: () => recorded },
        audit: { record: () => {} },
      } as unknown as WorkerSigningDeps)({ requests: { kubelet } }, { key, source: "10.0.0.2" });
    await expect(renew(members)).rejects.toThrow(reason);
    expect((await renew([w1])).pki).toHaveProperty("kubelet-crt");
  },
);
