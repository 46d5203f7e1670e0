import { createHash } from "node:crypto";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { expect } from "vitest";
import { parse } from "yaml";
import type { KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { createLedger } from "../../../../src/core/ledger/ledger.ts";
import { memberKey } from "../../../../src/core/ledger/records.ts";
import { createLedgerStore } from "../../../../src/core/ledger/store.ts";
import { readKeys } from "../../../../src/core/secrets/encryption-keys.ts";
import { createSeal } from "../../../../src/core/secrets/seal.ts";
import { createSecretsApi, type SecretsDeps } from "../../../../src/subsystems/secrets/api.ts";
import { createRotation } from "../../../../src/subsystems/secrets/rotation.ts";
import { type Fate, Killed, survive } from "../membership/tokens/fate.ts";
import { signal } from "../membership/tokens/support.ts";

const prefix = "/registry/secrets/default/";

interface Provider {
  readonly secretbox?: { readonly keys: readonly { readonly name: string }[] };
}

export type ControlPlanes = ReturnType<typeof createControlPlanes>;
export type ControlPlane = Awaited<ReturnType<ControlPlanes["add"]>>;

/** Control planes over a real datastore. Their API servers are models, which load their file only in `reload`. */
export function createControlPlanes(datastore: Datastore, folder: string) {
  const store = createLedgerStore(datastore);
  const nodes: {
    name: string;
    reload(): Promise<void>;
    write(name: string): Promise<void>;
    canRead(value: string): boolean;
  }[] = [];
  const peers = new Map<string, () => Promise<object>>();
  const shared = { seal: createSeal(new Uint8Array(32).fill(7)), denied: "", fate: { before: 0, seen: 0 } as Fate };
  const stored = async (): Promise<readonly string[]> =>
    (await datastore.range({ prefix })).kvs.map(({ value }) => Buffer.from(value).toString());
  const mortal: Datastore = {
    ...datastore,
    txn: async (txn, options) => {
      if (txn.success?.some(({ op }) => op === "put")) survive(shared.fate);
      return datastore.txn(txn, options);
    },
  };

  async function add(name: string, state = "active") {
    const args = join(folder, name);
    await mkdir(args, { recursive: true });
    const paths = { args, snap: args, snapCommon: args, encryptionConfig: join(args, "encryption-config.yaml") };
    const member = { id: name, name, role: "control-plane", state, k8sdAddress: name };
    await store.write([{ key: memberKey(name), value: member }], signal());
    let loaded: string | undefined;
    const providers = (): readonly Provider[] => (loaded === undefined ? [] : parse(loaded).resources[0].providers);
    const headerOf = ({ name: key }: { name: string }): string => `k8s:enc:secretbox:v1:${key}:`;
    async function write(secret: string): Promise<void> {
      const [key] = providers()[0]?.secretbox?.keys ?? [];
      await datastore.txn({ success: [{ op: "put", key: prefix + secret, value: key ? headerOf(key) : "plain" }] });
    }
    const kube = {
      raw: async () =>
        `apiserver_encryption_config_controller_last_config_info{apiserver_id_hash="sha256:00",hash="sha256:${createHash(
          "sha256",
        )
          .update(loaded ?? "")
          .digest("hex")}"} 1\n`,
      patch: async (_resource: unknown, ref: { name: string }) => {
        if (ref.name === shared.denied) throw new AppError("forbidden", `a webhook denies ${ref.name}`);
        await write(ref.name);
      },
    } as unknown as KubeClient;
    const common = { paths, seal: async () => shared.seal, now: Date.now };
    const extraArgs: Record<string, string | null> = {};
    const start = () =>
      createRotation({
        ...common,
        nodeId: name,
        clusterId: "cluster",
        datastore: async () => mortal,
        kube: async () => kube,
        extraArgs: () => extraArgs,
        erase: async () => {
          expect(await stored()).not.toContain("plain");
          node.erased += 1;
        },
        graceMs: 0,
      });
    let follow = start();
    const api = createSecretsApi({
      ...common,
      audit: { record: () => {} },
      connections: () => ({ datastore: async () => datastore, kube: async () => kube }),
      member: () => ({ id: name, node: { kubernetes: true, spec: { extraArgs: {}, datastore: { engine: "etcd" } } } }),
      copies: { clientFor: async (address: string) => ({ ask: peers.get(address) }) },
    } as unknown as SecretsDeps);
    peers.set(name, api.obstacle);
    const node = {
      name,
      paths,
      api,
      extraArgs,
      write,
      erased: 0,
      restart: () => {
        follow = start();
      },
      follow: async (): Promise<void> => {
        const { before, seen } = shared.fate;
        await follow(signal()).catch((error: unknown) => {
          if (!(error instanceof Killed)) throw error;
        });
        if (seen < before && shared.fate.seen >= before) node.restart();
      },
      reload: async (): Promise<void> => {
        if (!(await createLedger(datastore).config(signal()))?.apiserver["encrypt-secrets"]) return;
        loaded = await readFile(paths.encryptionConfig, "utf8");
        await writeFile(join(args, "kube-apiserver"), `--encryption-provider-config=${paths.encryptionConfig}\n`);
      },
      canRead: (value: string): boolean =>
        value === "plain" || providers().some(({ secretbox }) => secretbox?.keys.map(headerOf).includes(value)),
    };
    nodes.push(node);
    return node;
  }

  const keys = async () => (await readKeys(store, shared.seal, signal()))?.value;

  async function expectReadable(): Promise<void> {
    const values = await stored();
    for (const { name, canRead } of nodes)
      expect([name, values.filter((value) => !canRead(value))]).toEqual([name, []]);
  }

  /** Runs these nodes until the change ends or makes no more progress. One API server loads its file and writes in each round. */
  async function run(
    running: readonly { follow(): Promise<void>; reload(): Promise<void>; write(name: string): Promise<void> }[],
    rounds = 40,
  ) {
    for (let round = 0; round < rounds; round += 1) {
      for (const node of running) await node.follow();
      const next = running[round % running.length];
      await next?.reload();
      await next?.write(`written-${round % running.length}`);
      await expectReadable();
      if ((await keys())?.phase === "done") break;
    }
  }

  return { add, run, keys, stored, shared, peers, store, expectReadable };
}
