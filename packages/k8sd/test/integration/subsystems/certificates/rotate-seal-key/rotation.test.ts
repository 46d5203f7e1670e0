import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SealKeyState } from "@k8sd/api-types";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { type ClusterConfig, emptyClusterConfig } from "../../../../../src/core/config/types.ts";
import { configKey } from "../../../../../src/core/ledger/records.ts";
import { createLedgerStore } from "../../../../../src/core/ledger/store.ts";
import { openAccess, sealAccess } from "../../../../../src/core/secrets/datastore-access.ts";
import { createKeyring, type Keyring } from "../../../../../src/core/secrets/keyring.ts";
import { addSavedKeys } from "../../../../../src/core/secrets/saved-keys.ts";
import { createSeal, createSealFile, sealedWith, sealKeyId, splitKeys } from "../../../../../src/core/secrets/seal.ts";
import { snapshotLockRecord, snapshotStoreRecord } from "../../../../../src/core/secrets/sealed-records.ts";
import { createSnapshotSettings } from "../../../../../src/subsystems/backup/settings.ts";
import { createRotation, isMoving } from "../../../../../src/subsystems/certificates/rotate-seal-key/rotation.ts";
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

const context = "cluster-secrets";
const secrets = JSON.stringify({ "ca-key": "hidden" });
const access = { "datastore-ca-crt": "ca", "datastore-client-crt": "crt", "datastore-client-key": "hidden" };
const store = {
  url: "https://s3.example",
  bucket: "b",
  prefix: "",
  region: "r",
  credentials: { accessKeyId: "a", secretAccessKey: "s" },
};

interface Node {
  readonly paths: { readonly sealKey: string; readonly clusterSecrets: string };
  readonly id: string;
  readonly name: string;
}

let cluster: TestCluster;
let plane: ControlPlane;
let folder = "";
let nodes: readonly [Node, Node];

beforeAll(async () => {
  cluster = await createTestCluster();
  plane = cluster.controlPlane();
  folder = await mkdtemp(join(tmpdir(), "k8sd-seal-key-"));
  const { secret } = await plane.tokens.create(anOrder({ role: "control-plane", name: "n2" }), root, signal());
  const { member } = await plane.admission.reserve(aClaim(secret, "n2", { role: "control-plane" }), signal());
  await plane.admission.begin(member.id, signal());
  await plane.admission.commit(member.id, signal());
  const paths = (name: string) => ({
    sealKey: join(folder, `${name}.key`),
    clusterSecrets: join(folder, `${name}.sealed`),
  });
  nodes = [
    { id: "founder", name: "n1", paths: paths("n1") },
    { id: member.id, name: "n2", paths: paths("n2") },
  ];
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

const sealOf = ({ paths }: Node) => createSealFile(paths.sealKey)();
const settingsOf = async (node: Node) => createSnapshotSettings(createLedgerStore(plane.datastore), await sealOf(node));

/** The state before the first rotation: both nodes have one key, which encrypted all secrets. */
beforeEach(async () => {
  await plane.datastore.txn({ success: [{ op: "delete", range: { prefix: "k8sd/seal/" } }] }, { signal: signal() });
  const seal = createSeal(new Uint8Array(32).fill(7));
  for (const { paths } of nodes) {
    await writeFile(paths.sealKey, new Uint8Array(32).fill(7));
    await writeFile(paths.clusterSecrets, seal.seal(secrets, context));
  }
  const settings = await settingsOf(nodes[0]);
  await settings.setLock("lock", signal());
  await settings.setStore(store, signal());
  const ledger = createLedgerStore(plane.datastore);
  const config = { ...emptyClusterConfig(), datastore: { "external-access": sealAccess(access, seal) } };
  await ledger.write([{ key: configKey, value: config }], signal());
});

const readConfig = async (): Promise<ClusterConfig> => {
  const found = await createLedgerStore(plane.datastore).read<ClusterConfig>(configKey, signal());
  return found?.value ?? emptyClusterConfig();
};

/** Starts k8sd on a node. */
function started({ id, paths }: Node, fate: Fate = { before: 0, seen: 0 }) {
  const ring = createKeyring(paths);
  const mortal =
    <A extends unknown[], R>(call: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      survive(fate);
      return call(...args);
    };
  const mortalRing: Keyring = {
    ...ring,
    add: mortal(ring.add),
    create: mortal(ring.create),
    setPrimary: mortal(ring.setPrimary),
    forget: mortal(ring.forget),
  };
  const others = nodes.filter((node) => node.id !== id);
  return createRotation({
    ring: mortalRing,
    graceMs: 0,
    nodeId: () => id,
    datastore: async () => ({ ...plane.datastore, txn: mortal(plane.datastore.txn) }),
    fetch: async () => (await Promise.all(others.map((other) => createKeyring(other.paths).keys()))).flat(),
  });
}

/** Checks that every running node can read all secrets, except for a node that has just started. */
async function everythingOpens(from: readonly Node[] = nodes): Promise<void> {
  for (const node of from) {
    const seal = await sealOf(node);
    expect(seal.open(await readFile(node.paths.clusterSecrets, "utf8"), context)).toBe(secrets);
    const settings = await settingsOf(node);
    expect(await settings.lock(signal())).toBe("lock");
    expect(await settings.store(signal())).toEqual(store);
    expect(openAccess(await readConfig(), seal)).toMatchObject(access);
  }
}

async function untilStill(...turns: ReturnType<typeof started>[]): Promise<SealKeyState> {
  for (let rounds = 0; rounds < 20; rounds += 1) {
    const states: SealKeyState[] = [];
    for (const turn of turns) {
      states.push(await turn.follow(signal()));
      await everythingOpens();
    }
    const last = states.at(-1);
    if (last !== undefined && !states.some(isMoving)) {
      // Once more, to delete the keys that became unused in the last transition.
      for (const turn of turns) await turn.follow(signal());
      return last;
    }
  }
  throw new Error("the change of the key does not come to its end");
}

async function isDone(id: string): Promise<void> {
  for (const { paths } of nodes) {
    expect(await createKeyring(paths).ids()).toEqual([id]);
    expect(sealedWith(await readFile(paths.clusterSecrets, "utf8"))).toBe(id);
  }
  for (const key of [snapshotLockRecord, snapshotStoreRecord]) {
    expect(sealedWith((await createLedgerStore(plane.datastore).read<string>(key, signal()))?.value ?? "")).toBe(id);
  }
  const { "external-access": sealed } = (await readConfig()).datastore;
  expect(sealedWith(sealed?.sealed ?? "")).toBe(id);
  // Nodes compare this value to detect changes.
  expect(sealed?.id).toBe(sealAccess(access, createSeal(new Uint8Array(32))).id);
  await everythingOpens();
}

const oldId = sealKeyId(new Uint8Array(32).fill(7));

describe("a new seal key", () => {
  test("encrypts all secrets on all control planes, and replaces the old key", async () => {
    const [first, second] = [started(nodes[0]), started(nodes[1])];
    await untilStill(first, second);
    await first.begin(signal());
    const { id } = await untilStill(first, second);
    expect(id).not.toBe(oldId);
    await isDone(id);
  });

  test("is created once when both control planes are asked for it", async () => {
    const [first, second] = [started(nodes[0]), started(nodes[1])];
    await Promise.all([first.begin(signal()), second.begin(signal())]);
    await isDone((await untilStill(first, second)).id);
  });

  test("is distributed although k8sd is killed after any change", async () => {
    let changes = 0;
    for (let killed = true; killed; changes += 1) {
      const [was] = await createKeyring(nodes[0].paths).ids();
      const mortal = started(nodes[0], { before: changes + 1, seen: 0 });
      killed = await mortal
        .begin(signal())
        .then(() => untilStill(mortal, started(nodes[1])))
        .then(
          () => false,
          (error: unknown) => {
            if (error instanceof Killed) return true;
            throw error;
          },
        );
      await everythingOpens();
      const again = started(nodes[0]);
      if ((await createKeyring(nodes[0].paths).ids())[0] === was) await again.begin(signal());
      const { id } = await untilStill(again, started(nodes[1]));
      expect(id).not.toBe(was);
      await isDone(id);
    }
    expect(changes).toBeGreaterThan(10);
  });

  test("waits for a stopped control plane, which can read all secrets when it is back", async () => {
    const first = started(nodes[0]);
    await untilStill(first, started(nodes[1]));
    await first.begin(signal());
    for (let rounds = 0; rounds < 3; rounds += 1) {
      expect(await first.follow(signal())).toMatchObject({ id: oldId, "waiting-for": ["n2"] });
      await everythingOpens();
    }
    await isDone((await untilStill(first, started(nodes[1]))).id);
  });

  test("is sent to a control plane that was stopped when the key came into use", async () => {
    const [first, second] = [started(nodes[0]), started(nodes[1])];
    await first.begin(signal());
    await second.follow(signal());
    for (let rounds = 0; rounds < 3; rounds += 1) await first.follow(signal());
    expect(await first.state(signal())).toMatchObject({ leaving: oldId, "waiting-for": ["n2"] });
    await everythingOpens();
    await isDone((await untilStill(started(nodes[1]), first)).id);
  });

  test("is sent to a node that joined with the old key and checks after the rotation", async () => {
    const [first, second] = [started(nodes[0]), started(nodes[1])];
    await first.begin(signal());
    const { id } = await untilStill(first, second);
    const { paths } = nodes[1];
    await writeFile(paths.sealKey, new Uint8Array(32).fill(7));
    await writeFile(paths.clusterSecrets, createSeal(new Uint8Array(32).fill(7)).seal(secrets, context));
    await started(nodes[1]).follow(signal());
    await isDone(id);
  });

  test("is created again when it was lost with its node", async () => {
    const [first, second] = [started(nodes[0]), started(nodes[1])];
    await untilStill(first, second);
    await first.begin(signal());
    await writeFile(nodes[0].paths.sealKey, new Uint8Array(32).fill(7));
    expect(await second.follow(signal())).toMatchObject({ id: oldId, "waiting-for": ["n1", "n2"] });
    await second.begin(signal());
    await isDone((await untilStill(second, first)).id);
  });

  test("stays in use after the restore of an older snapshot", async () => {
    const [first, second] = [started(nodes[0]), started(nodes[1])];
    await untilStill(first, second);
    const { paths } = nodes[0];
    const file = await readFile(paths.sealKey);
    const ranges = ["k8sd/seal/", snapshotLockRecord, snapshotStoreRecord].map((prefix) =>
      plane.datastore.range({ prefix }),
    );
    const saved = (await Promise.all(ranges)).flatMap(({ kvs }) => kvs);
    await first.begin(signal());
    const { id } = await untilStill(first, second);

    await plane.datastore.txn({ success: saved.map(({ key, value }) => ({ op: "put", key, value })) });
    await expect(settingsOf(nodes[0]).then((settings) => settings.lock(signal()))).rejects.toThrow(oldId);
    await addSavedKeys(createKeyring(paths), file, plane.datastore, signal());
    await everythingOpens([nodes[0]]);
    expect(await first.state(signal())).toMatchObject({ id, leaving: oldId });
    await first.follow(signal());
    await everythingOpens();
    await untilStill(first, second);
    await isDone(id);
  });

  test("that no control plane has any more is reported, and nothing is changed", async () => {
    const [first, second] = [started(nodes[0]), started(nodes[1])];
    await first.begin(signal());
    await untilStill(first, second);
    const { paths } = nodes[1];
    await writeFile(paths.sealKey, new Uint8Array(32).fill(9));
    const alone = createRotation({
      ring: createKeyring(paths),
      graceMs: 0,
      nodeId: () => nodes[1].id,
      datastore: async () => plane.datastore,
      fetch: async () => [],
    });
    await expect(alone.follow(signal())).rejects.toThrow("no control plane with this key answers");
    expect(splitKeys(await readFile(paths.sealKey))).toHaveLength(1);
  });
});

test("secrets from before keys had IDs can be decrypted, and get an ID at the next change", async () => {
  const [{ paths }] = nodes;
  const unnamed = (await readFile(paths.clusterSecrets, "utf8")).split(":")[1] ?? "";
  await writeFile(paths.clusterSecrets, unnamed);
  await writeFile(paths.sealKey, Buffer.concat([Buffer.alloc(32, 9), Buffer.alloc(32, 7)]));
  expect((await sealOf(nodes[0])).open(unnamed, context)).toBe(secrets);
  // The state after a crash between the writes of two files.
  await createKeyring(paths).setPrimary(sealKeyId(Buffer.alloc(32, 9)));
  expect(sealedWith(await readFile(paths.clusterSecrets, "utf8"))).toBe(sealKeyId(Buffer.alloc(32, 9)));
  expect((await sealOf(nodes[0])).open(await readFile(paths.clusterSecrets, "utf8"), context)).toBe(secrets);
});

test("decrypting with a missing key fails with a temporary error", () => {
  const sealed = createSeal(Buffer.alloc(32, 1)).seal("hidden", "place");
  const error = (() => {
    try {
      return createSeal(Buffer.alloc(32, 2)).open(sealed, "place");
    } catch (caught) {
      return caught;
    }
  })();
  expect(error).toMatchObject({
    kind: "unavailable",
    message: expect.stringContaining(sealKeyId(Buffer.alloc(32, 1))),
  });
});

test("rejects a truncated key file", () => {
  for (const bytes of [0, 31, 33, 32 * 9]) expect(() => splitKeys(Buffer.alloc(bytes))).toThrow("seal keys");
});
