import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { temporaryFolder } from "../../../../../datastore/test/support/engine-process.ts";
import { createPaths } from "../../../../src/core/host/paths.ts";
import { nodeIdOf } from "../../../../src/core/node/key.ts";
import { certifyKey } from "../../../../src/core/pki/certificate.ts";
import { generateKey } from "../../../../src/core/pki/keys.ts";
import { createMoves, type MovesDeps } from "../../../../src/subsystems/address/move-member.ts";
import { publishServedNames } from "../../../../src/subsystems/certificates/publish-served-names.ts";
import { createMembers, type MembersDeps } from "../../../../src/subsystems/membership/join/admit-member.ts";
import { keyPair } from "../../core/http/fixtures.ts";
import { freePort } from "../membership/join/nodes.ts";
import {
  aClaim,
  anOrder,
  type ControlPlane,
  createTestCluster,
  root,
  signal,
  type TestCluster,
} from "../membership/tokens/support.ts";

let cluster: TestCluster;
let one: ControlPlane;
let folder: Awaited<ReturnType<typeof temporaryFolder>>;
beforeAll(async () => {
  cluster = await createTestCluster();
  one = cluster.controlPlane();
  folder = await temporaryFolder();
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await folder[Symbol.asyncDispose]();
});

async function depsOf() {
  const paths = createPaths({ root: folder.path, snap: folder.path, snapCommon: folder.path });
  await mkdir(paths.pki, { recursive: true });
  await writeFile(join(paths.pki, "apiserver.crt"), keyPair("kubernetes").cert);
  const contact = (id: string) => cluster.contacts.get(id) ?? "unknown";
  const connections = () => ({ datastore: async () => one.datastore });
  return { paths, connections, audit: one.audit, contact, now: cluster.now };
}

const movesOf = async () => createMoves((await depsOf()) as unknown as MovesDeps);

async function aWorker(name: string, address: string) {
  const key = Buffer.from(name.padEnd(32, ".")).toString("hex");
  const { secret } = await one.tokens.create(anOrder(), root, signal());
  const at = { addresses: [address], k8sdAddress: `127.0.0.1:${await freePort()}` };
  const claim = aClaim(secret, name, { nodeId: nodeIdOf(key), publicKeyFingerprint: key, ...at });
  const { member } = await one.admission.reserve(claim, signal());
  await one.admission.begin(member.id, signal());
  await one.admission.commit(member.id, signal());
  return { id: member.id, key };
}

/** Another control plane has this address in its certificate, as with `extra-sans` in its join file. */
async function serveElsewhere(address: string): Promise<void> {
  const paths = createPaths({ root: join(folder.path, "other"), snap: folder.path, snapCommon: folder.path });
  const names = { dns: [], ip: [address] };
  await mkdir(paths.pki, { recursive: true });
  const certificate = certifyKey({ subject: { commonName: "api" }, names, usages: ["server"] }, generateKey());
  await writeFile(join(paths.pki, "apiserver.crt"), certificate);
  const other = { nodeId: "founder", spec: { paths, addresses: [] }, config: { apiserver: {} } };
  await publishServedNames(
    () => other as never,
    async () => one.datastore,
  ).reconcile(signal());
}

test("a new worker cannot join with an address that only another control plane has in its certificate", async () => {
  const tokens = { admission: one.admission, check: one.tokens.check };
  const members = createMembers({
    ...(await depsOf()),
    tokens,
    host: { interfaces: () => [] },
  } as unknown as MembersDeps);
  await serveElsewhere("10.0.0.101");
  const { secret } = await one.tokens.create(anOrder(), root, signal());
  const at = { addresses: ["10.0.0.101"], "k8sd-address": "10.0.0.101:6400" };
  const request = { ...at, secret, name: "d", role: "worker" as const, versions: {}, requests: {} };
  const caller = { key: "ab".repeat(32), source: "10.0.0.101" };
  await expect(members.reserve(request, caller, signal())).rejects.toThrow("the API server uses 10.0.0.101");
  expect(await one.ledger.member(nodeIdOf(caller.key), signal())).toBeUndefined();
});

describe("workers whose addresses have changed", () => {
  test("cannot take an address that only another control plane has in its certificate", async () => {
    const moves = await movesOf();
    const { key } = await aWorker("c", "10.0.0.13");
    await serveElsewhere("10.0.0.100");
    const request = { addresses: ["10.0.0.100"], "k8sd-address": "10.0.0.100:6400", requests: {} };
    await expect(moves.move(request, { key, source: "10.0.0.100" }, signal())).rejects.toThrow(
      "the API server uses 10.0.0.100",
    );
  });

  test("can take over each other's addresses, when neither responds at its old one", async () => {
    const moves = await movesOf();
    const a = await aWorker("a", "10.0.0.11");
    const b = await aWorker("b", "10.0.0.12");
    const listener = `127.0.0.1:${await freePort()}`;
    const move = (key: string, address: string, source: string) =>
      moves.move({ addresses: [address], "k8sd-address": listener, requests: {} }, { key, source }, signal());
    await expect(move(a.key, "10.0.0.12", "10.0.0.99")).rejects.toMatchObject({
      message: "cannot use the address of b",
      remedy: "Choose another address for a with 'k8s set-address'.",
    });
    cluster.contacts.set(b.id, { silentSince: "2026-08-20T10:00:00Z" });
    await expect(move(a.key, "10.0.0.12", "10.0.0.99")).rejects.toMatchObject({
      remedy: expect.stringContaining("'k8s remove-node b'"),
    });
    await move(a.key, "10.0.0.12", "10.0.0.12");
    await move(b.key, "10.0.0.11", "::ffff:10.0.0.11");
    expect(await one.ledger.member(a.id, signal())).toMatchObject({ addresses: ["10.0.0.12"] });
    expect(await one.ledger.member(b.id, signal())).toMatchObject({ addresses: ["10.0.0.11"] });
  });
});
