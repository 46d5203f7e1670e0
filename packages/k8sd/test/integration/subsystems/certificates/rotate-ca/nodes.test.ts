import { cp, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { pino } from "pino";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { createRefusedConfig } from "../../../../../src/core/ledger/refused-config.ts";
import { nodeIdOf } from "../../../../../src/core/node/key.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import { certificateFile } from "../../../../../src/core/node/own-certificates.ts";
import type { LocalNode } from "../../../../../src/core/node/record.ts";
import { runningComponents } from "../../../../../src/core/node/service-changes.ts";
import { serverNameFor } from "../../../../../src/core/pki/api-certificate.ts";
import { certificateRow } from "../../../../../src/core/pki/certificate-table.ts";
import { createCsr } from "../../../../../src/core/pki/csr.ts";
import { fingerprint } from "../../../../../src/core/pki/fingerprint.ts";
import { generateKey, privateKeyPem } from "../../../../../src/core/pki/keys.ts";
import { pemDecode } from "../../../../../src/core/pki/pem.ts";
import type { SuppliedPki } from "../../../../../src/core/pki/supplied.ts";
import { readClusterSecrets } from "../../../../../src/core/secrets/cluster-secrets.ts";
import { createSealFile } from "../../../../../src/core/secrets/seal.ts";
import { createRotationFollower } from "../../../../../src/subsystems/certificates/rotate-ca/follow.ts";
import { keepPresentAuthorities } from "../../../../../src/subsystems/certificates/rotate-ca/keep-present.ts";
import { createAuthorityRotation } from "../../../../../src/subsystems/certificates/rotate-ca/rotation.ts";
import { identityOf, workerPki } from "../../../../../src/subsystems/certificates/worker-pki.ts";
import { type Fate, Killed, survive } from "../../membership/tokens/fate.ts";
import {
  aClaim,
  anOrder,
  type ControlPlane,
  createTestCluster,
  root,
  signal,
  type TestCluster,
} from "../../membership/tokens/support.ts";
import { createNode } from "./create-node.ts";
import { accept } from "./handshake.ts";
import { authority, type Check, copyOf, expectMutualTrust, type Node, opens } from "./trust.ts";

const workerKey = "5f".repeat(32);
const minute = 60_000;

let cluster: TestCluster;
let plane: ControlPlane;
let folder = "";
let ids: readonly [string, string];
let nodes: readonly [Node, Node, Node];
let original: SuppliedPki;

beforeAll(async () => {
  cluster = await createTestCluster();
  plane = cluster.controlPlane();
  folder = await mkdtemp(join(tmpdir(), "k8sd-rotation-"));
  const joined = async (name: string, role: "control-plane" | "worker", nodeId: string) => {
    const { secret } = await plane.tokens.create(
      anOrder({ role, name: role === "worker" ? "" : name }),
      root,
      signal(),
    );
    const { member } = await plane.admission.reserve(aClaim(secret, name, { role, nodeId }), signal());
    await plane.admission.begin(member.id, signal());
    await plane.admission.commit(member.id, signal());
    return member.id;
  };
  ids = [await joined("n2", "control-plane", "id-of-n2"), await joined("w1", "worker", nodeIdOf(workerKey))];
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

/** How far the clock of the rotation is ahead. Certificates have to be valid now. */
let aheadMs = 0;
const notices = createNotices();
/** What changed in Kubernetes. */
let published: string[] = [];
/** True while the worker has a release that sends no server name. */
let isWorkerOld = false;
/** Each seal key has another ID. */
let sealKeys = 0;

/** A cluster whose CAs were never replaced. */
beforeEach(async () => {
  aheadMs = 0;
  isWorkerOld = false;
  await plane.datastore.txn({ success: [{ op: "delete", range: { prefix: "k8sd/rotation/" } }] }, { signal: signal() });
  const first = await createNode({ nodeId: "founder", name: "n1" }, {});
  original = await readClusterSecrets(first.host.paths, await createSealFile(first.host.paths.sealKey)());
  const via = { fingerprint: fingerprint(original["cluster-crt"] ?? ""), addresses: [], apiServers: [] };
  const second = await createNode({ nodeId: ids[0], name: "n2", via }, original);
  const names = ["kubelet", "kubelet-client", "kube-proxy-client"] as const;
  const pairs = names.map((name) => ({ name, key: generateKey() }));
  const worker = { nodeId: ids[1], name: "w1", addresses: ["10.0.0.9"] };
  const requests = Object.fromEntries(
    pairs.map(({ name, key }) => [
      name,
      createCsr(certificateRow(name).subject(identityOf(worker, first.node.config)), { dns: [], ip: [] }, key),
    ]),
  );
  const signed = workerPki(original, worker, requests, first.node.config, Date.now());
  const keys = Object.fromEntries(pairs.map(({ name, key }) => [`${name}-key`, privateKeyPem(key)]));
  const third = await createNode({ ...worker, role: "worker", via }, { ...signed, ...keys });
  nodes = [first, second, third];
  return async () => {
    for (const { host } of nodes) await host[Symbol.asyncDispose]();
  };
});

/** Starts k8sd on a node. `look` does one round of its work. */
function started(at: Node, fate: Fate = { before: 0, seen: 0 }) {
  const mortal =
    <A extends unknown[], R>(call: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      survive(fate);
      const result = await call(...args);
      survive(fate);
      return result;
    };
  const { host } = at;
  const seal = mortal(createSealFile(host.paths.sealKey));
  const datastore = async () => ({ ...plane.datastore, txn: mortal(plane.datastore.txn) });
  const context = {
    host,
    seal,
    now: Date.now,
    log: pino({ level: "silent" }),
    connections: () => ({ datastore }),
    inKubernetes: {
      renewTokens: mortal(async () => {
        published.push("tokens");
      }),
      publishAuthorities: mortal(async () => {
        published.push("CAs");
      }),
    },
    revokeTokens: mortal(async () => published.push("revoked") > 0),
    contact: () => "answers",
    runtime: { reload: async () => survive(fate) },
    sealKey: {
      state: async () => ({ id: String(sealKeys), "waiting-for": [] }),
      rotate: mortal(async () => {
        sealKeys += 1;
      }),
    },
    isBusy: () => false,
    exclusive: createExclusive(),
    identity: {
      commit: ({ node }: { node: LocalNode }) => {
        at.node = node;
      },
    },
    member: () => ({ id: at.node.nodeId, clusterId: "cluster", node: at.node }),
    renewed: () => survive(fate),
    notices,
    roster: { members: () => [{ id: ids[1], publicKeyFingerprint: workerKey, role: "worker", state: "active" }] },
  };
  const rotation = createAuthorityRotation({ ...context, now: () => Date.now() + aheadMs } as never);
  const server = nodes.find(({ isWorker }) => !isWorker) ?? at;
  const ask = async (name: string, body: never): Promise<unknown> => {
    const of = started(server);
    const pinned = isWorkerOld ? {} : { serverName: serverNameFor(at.node.via?.fingerprint ?? "") };
    if (name === "memberAuthorities") return of.follower.forWorker(body, { key: workerKey, ...pinned }, signal());
    const secrets = await readClusterSecrets(server.host.paths, await createSealFile(server.host.paths.sealKey)());
    const claim = { nodeId: ids[1], name: "w1", addresses: ["10.0.0.9"] };
    return {
      pki: workerPki(
        secrets,
        claim,
        (body as { requests: Record<string, string> }).requests,
        at.node.config,
        Date.now(),
      ),
    };
  };
  const follower = createRotationFollower({ ...context, rotation, link: async () => ({ ask: mortal(ask) }) } as never);
  const look = async (): Promise<boolean> => {
    const isChanging = await (at.isWorker ? follower.onWorker(signal()) : follower.onControlPlane(signal()));
    // apply-config.ts does this.
    for (const { render } of runningComponents(at.node)) {
      const { service } = render(at.node.spec);
      await host.services.apply(service, signal());
      await host.services.start(service.name, signal());
    }
    return isChanging;
  };
  return { rotation, follower, look };
}

const everythingWorks = (check?: Check) => expectMutualTrust(nodes, original["ca-crt"] ?? "", check);

type Running = ReturnType<typeof started>;

/** Lets the nodes work until nothing happens any more without an administrator. */
async function settle(running: readonly Running[], each: () => Promise<void> = async () => undefined) {
  const [first] = running;
  for (let rounds = 0; rounds < 40; rounds += 1) {
    for (const { look } of running) {
      await look();
      await each();
    }

    const state = await first?.rotation.state(signal());
    if (state?.phase === "none" || state?.["finish-from"] !== undefined) return state;
  }
  throw new Error(`the nodes do not come to an end: ${JSON.stringify(await first?.rotation.state(signal()))}`);
}

test("all nodes use new CAs and keys, everything works meanwhile, and copies of the old ones open nothing", async () => {
  const stolen = await copyOf(nodes[1]);
  const running = nodes.map((node) => started(node));
  const [{ rotation }] = running as [Running];
  await everythingWorks();
  expect(await rotation.change("begin", false, signal())).toMatchObject({
    phase: "seal",
  });
  const state = await settle(running, everythingWorks);
  expect(state?.phase).toBe("issue");
  await everythingWorks(accept);
  expect(await opens(nodes, stolen)).toBe(12);
  await running[0]?.look();
  expect(notices.all()).toMatchObject([{ reason: "NotFinished", harmless: true }]);
  await expect(rotation.change("finish", false, signal())).rejects.toThrow("Pods may still use tokens");
  aheadMs = 61 * minute;
  await rotation.change("finish", false, signal());
  expect((await settle(running, everythingWorks))?.phase).toBe("none");
  expect(await opens(nodes, stolen)).toBe(0);
  expect(notices.all()).toEqual([]);
  await everythingWorks(accept);
  expect(await opens(nodes, await copyOf(nodes[0]))).toBe(12);

  // A second time, for Pods that run since before the first one.
  aheadMs = 0;
  await rotation.change("begin", false, signal());
  await settle(running);
  await rotation.change("finish", true, signal());
  await settle(running);
  await everythingWorks();
});

test("begins no further phase during a pause", async () => {
  const running = nodes.map((node) => started(node));
  const [{ rotation, look }] = running as [Running];
  await expect(rotation.change("pause", false, signal())).rejects.toThrow("no further step begins by itself");
  await rotation.change("begin", false, signal());
  while ((await rotation.state(signal())).phase === "seal") await look();
  await rotation.change("pause", false, signal());
  await expect(settle(running)).rejects.toThrow("the nodes do not come to an end");
  expect(await rotation.state(signal())).toMatchObject({ phase: "trust", paused: true, "waiting-for": [] });
  await everythingWorks();
  expect(await rotation.change("begin", false, signal())).not.toHaveProperty("paused");
  expect((await settle(running))?.phase).toBe("issue");
});

test("continues after k8sd was killed after any change of any node", async () => {
  const stolen = await copyOf(nodes[0]);
  let kills = 0;
  /** One round of a node, whose k8sd is killed after the first change, then after the second, until it reaches the end. */
  const lookThroughKills = async (at: Node): Promise<boolean> => {
    for (let before = 1; ; before += 1) {
      try {
        return await started(at, { before, seen: 0 }).look();
      } catch (error) {
        if (!(error instanceof Killed)) throw error;
        kills += 1;
      }
    }
  };
  const { rotation, follower } = started(nodes[0]);
  const running = nodes.map((at) => ({ rotation, follower, look: () => lookThroughKills(at) }));
  await rotation.change("begin", false, signal());
  expect((await settle(running))?.phase).toBe("issue");
  await everythingWorks();
  await rotation.change("finish", true, signal());
  expect((await settle(running))?.phase).toBe("none");
  await everythingWorks();
  expect(await opens(nodes, stolen)).toBe(0);
  expect(kills).toBeGreaterThan(100);
});

test("waits for a node that is off, and names it", async () => {
  const [first, second, worker] = nodes.map((node) => started(node)) as [Running, Running, Running];
  await first.rotation.change("begin", false, signal());
  for (let rounds = 0; rounds < 4; rounds += 1) for (const { look } of [first, second]) await look();
  expect(await first.rotation.state(signal())).toMatchObject({ phase: "trust", "waiting-for": ["w1"] });
  await expect(first.rotation.change("finish", true, signal())).rejects.toThrow("not all nodes use the new ones");
  await settle([first, second, worker]);
  await first.rotation.change("finish", true, signal());
  for (let rounds = 0; rounds < 4; rounds += 1) for (const { look } of [first, worker]) await look();
  expect(await first.rotation.state(signal())).toMatchObject({ phase: "done", "waiting-for": ["n2"] });
  // It was off when the old ones ended.
  expect((await settle([first, started(nodes[1]), worker]))?.phase).toBe("none");
  await everythingWorks();
});

test.each([
  ["replaces the key of k8sd's API", false],
  ["keeps the key of k8sd's API for a worker of an earlier release, and says so", true],
])("the end of the old CAs %s", async (_what, isOld) => {
  isWorkerOld = isOld;
  const running = nodes.map((node) => started(node));
  const [{ rotation }] = running as [Running];
  await rotation.change("begin", false, signal());
  await settle(running);
  await rotation.change("finish", true, signal());
  const state = await settle(running);
  expect([state?.phase, state?.["api-key-kept-for"]]).toEqual(["none", isOld ? ["w1"] : undefined]);
  const present = await readFile(nodes[0].host.paths.clusterCert, "utf8");
  expect(present === original["cluster-crt"]).toBe(isOld);
  expect(await readFile(nodes[1].host.paths.clusterCert, "utf8")).toBe(present);
  for (const { node } of nodes.slice(1)) expect(node.via?.fingerprint).toBe(fingerprint(present));
});

test("returns to the old CAs and keys until they end", async () => {
  const running = nodes.map((node) => started(node));
  const [{ rotation }] = running as [Running];
  await expect(rotation.change("revert", false, signal())).rejects.toThrow("the cluster has no others");
  const before = await copyOf(nodes[0]);
  await rotation.change("begin", false, signal());
  await settle(running);
  await rotation.change("revert", false, signal());
  for (let rounds = 0; rounds < 5; rounds += 1) {
    for (const { look } of running) {
      await look();
      await everythingWorks();
    }
  }
  expect(await rotation.state(signal())).toMatchObject({ phase: "revert", "waiting-for": [] });
  aheadMs = 26 * 60 * minute;
  expect((await settle(running))?.phase).toBe("none");
  await everythingWorks();
  expect(await opens(nodes, before)).toBe(12);
  for (const at of nodes) expect(pemDecode("CERTIFICATE", await authority(at, "ca"))).toHaveLength(1);
});

test("the old ones end in Kubernetes although a worker is off, and the worker gets the new ones later", async () => {
  const [first, second, worker] = nodes.map((node) => started(node)) as [Running, Running, Running];
  await first.rotation.change("begin", false, signal());
  await settle([first, second, worker]);
  published = [];
  await first.rotation.change("finish", true, signal());
  for (let rounds = 0; rounds < 4; rounds += 1) for (const { look } of [first, second]) await look();
  expect(await first.rotation.state(signal())).toMatchObject({ phase: "done", "waiting-for": ["w1"] });
  expect(published).toEqual(["revoked", "tokens", "tokens", "CAs", "revoked"]);
  expect((await settle([first, second, worker]))?.phase).toBe("none");
});

test("a node with restored or damaged files takes the present CAs at its next start", async () => {
  const running = nodes.map((node) => started(node)) as [Running, Running, Running];
  const [first] = running;
  const { kubernetes } = nodes[2].host.paths;
  const backup = join(folder, "backup");
  await cp(kubernetes, backup, { recursive: true });
  await first.rotation.change("begin", false, signal());
  await settle(running);
  await first.rotation.change("finish", true, signal());
  await settle(running);
  await cp(backup, kubernetes, { recursive: true, force: true });
  const damaged = certificateFile(nodes[1].node, certificateRow("kubelet"), "crt");
  await writeFileAtomic({ path: damaged, content: "x", mode: 0o600 });
  const again = nodes.map((node) => started(node));
  for (let rounds = 0; rounds < 3; rounds += 1) for (const { look } of again) await look();
  await everythingWorks();
});

test("a restore in the middle keeps what signs then, and ends the others on all nodes", async () => {
  const stolen = await copyOf(nodes[0]);
  const running = nodes.map((node) => started(node)) as [Running, Running, Running];
  const [first] = running;
  const restore = () => keepPresentAuthorities(plane.datastore, nodes[0].host.paths, signal());
  await restore();
  expect(await first.rotation.current(signal())).toBeUndefined();
  await first.rotation.change("begin", false, signal());
  await settle(running);
  await restore();
  expect((await settle(running))?.phase).toBe("none");
  await everythingWorks();
  expect(await opens(nodes, stolen)).toBe(0);
});

test("a rotation can be taken back before it has created anything, and waits for a correct configuration", async () => {
  const { rotation } = started(nodes[0]);
  await rotation.change("begin", false, signal());
  expect((await rotation.change("revert", false, signal())).phase).toBe("none");
  const { revision = 0 } = (await plane.ledger.storedConfig(signal())) ?? {};
  const refused = createRefusedConfig(plane.datastore);
  await refused.write({ revision, version: "1", node: "n2", reason: "x" }, signal());
  await expect(rotation.change("begin", false, signal())).rejects.toThrow("a service on n2 did not start with it");
  await refused.clear(signal());
});
