import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type Revocation, repeatRevocations, revocationsPrefix } from "../../../../../src/core/ledger/revocations.ts";
import { createLedgerStore } from "../../../../../src/core/ledger/store.ts";
import { rotatedSecretsKey, rotationKey, sealRotated } from "../../../../../src/core/secrets/rotated-secrets.ts";
import { createSealFile } from "../../../../../src/core/secrets/seal.ts";
import { createAuthApi } from "../../../../../src/subsystems/auth/api.ts";
import { revokeTokens } from "../../../../../src/subsystems/certificates/rotate-ca/revoke-tokens.ts";
import {
  createAuthorityRotation,
  type RotationDeps,
} from "../../../../../src/subsystems/certificates/rotate-ca/rotation.ts";
import { aClaim, anOrder, createTestCluster, root, signal } from "../../membership/tokens/support.ts";
import { createNode } from "./create-node.ts";

const cluster = await createTestCluster();
const plane = cluster.controlPlane();
const { host } = await createNode({ nodeId: "founder", name: "n1" }, {});
const seal = createSealFile(host.paths.sealKey);
const connections = () => ({ datastore: async () => plane.datastore });
const context = { host, seal, connections, audit: plane.audit, now: cluster.now };
const auth = createAuthApi(context as never);
const revoke: RotationDeps["revokeTokens"] = (guard, until) =>
  revokeTokens({ ...context, auth } as never, guard, until);
const rotation = createAuthorityRotation({
  ...context,
  member: () => ({ id: "founder" }),
  contact: (id: string) => cluster.contacts.get(id) ?? "unknown",
  revokeTokens: revoke,
  inKubernetes: { renewTokens: async () => undefined, publishAuthorities: async () => undefined },
} as never);

async function join(name: string, role: "control-plane" | "worker"): Promise<void> {
  const { secret } = await plane.tokens.create(anOrder({ role, name }), root, signal());
  await plane.admission.reserve(aClaim(secret, name, { role, nodeId: name }), signal());
  await plane.admission.begin(name, signal());
  await plane.admission.commit(name, signal());
}

/** Both control planes complete the present phase. */
async function complete() {
  const current = await rotation.current(signal());
  if (current === undefined) throw new Error("no rotation is recorded");
  for (const nodeId of ["founder", "n2"]) await rotation.complete({ nodeId, phase: current.record.value.id }, signal());
  return current;
}

const createToken = () => auth.createToken({ username: "ann", groups: [] }, signal(), root);
const isValid = async (token: string) => (await auth.checkToken(token, signal())) !== undefined;

beforeAll(() => join("n2", "control-plane"));
beforeEach(async () => {
  const writes = [
    { key: rotationKey, value: { id: "issue", phase: "issue" } },
    { key: rotatedSecretsKey, value: sealRotated({ old: {}, next: {} }, await seal()) },
  ];
  await createLedgerStore(plane.datastore).write(writes, signal());
  cluster.contacts.set("n2", "answers");
  await complete();
});
afterAll(async () => {
  await host[Symbol.asyncDispose]();
  await cluster[Symbol.asyncDispose]();
});

test("refuses to finish while a control plane does not respond, and revokes nothing", async () => {
  const token = await createToken();
  for (const contact of ["unknown", { silentSince: "2026-08-20T10:00:00Z" }] as const) {
    cluster.contacts.set("n2", contact);
    await expect(rotation.change("finish", true, signal())).rejects.toThrow("n2 does not respond");
  }
  expect(await isValid(token)).toBe(true);
});

test("a slow control plane spares the tokens from after the last revocation", async () => {
  const before = await createToken();
  await rotation.change("finish", true, signal());
  expect(await isValid(before)).toBe(false);
  const meanwhile = await createToken();
  const seenByBoth = await complete();
  await rotation.advance(seenByBoth, signal());
  expect(await isValid(meanwhile)).toBe(false);
  const after = await createToken();
  await rotation.advance(seenByBoth, signal());
  expect(await isValid(after)).toBe(true);
  const { secret } = await plane.tokens.create(anOrder(), root, signal());
  await rotation.advance(seenByBoth, signal());
  expect(await plane.tokens.check(secret, aClaim(secret, "w1"), signal())).toBeDefined();
});

test("revokes the token of Cluster API, also for a restore, and accepts a new one afterwards", async () => {
  const store = createLedgerStore(plane.datastore);
  const isSet = async () => (await auth.headerTokenHash("capi-auth-token", signal())) !== undefined;
  const audited = () => plane.audit.latest(100).filter(({ details }) => details?.["capi-tokens"] === 1);
  await auth.setCapiAuthToken("stolen", signal(), root);
  const keys = ["k8sd/tokens/capi", `${revocationsPrefix}k8sd/tokens/capi`];
  const snapshot = (await store.readAll(keys, signal())).map((stored, at) => ({
    key: keys[at] ?? "",
    value: stored?.value,
  }));
  cluster.pass(1_000);
  await rotation.change("finish", true, signal());
  expect(await isSet()).toBe(false);
  const seenByBoth = await complete();
  await rotation.advance(seenByBoth, signal());
  expect(audited()).toMatchObject([{ action: "certificates.revoke-tokens" }]);

  const known = (await store.list<Revocation>(revocationsPrefix, signal())).map(({ value }) => value);
  await store.write(snapshot, signal());
  expect(await isSet()).toBe(true);
  await repeatRevocations(store, known, signal());
  expect(await isSet()).toBe(false);

  await auth.setCapiAuthToken("new", signal(), root);
  await rotation.advance(seenByBoth, signal());
  expect(await isSet()).toBe(true);
});

test("continues when a worker that cannot follow is removed, as after a restore on a new machine", async () => {
  await join("lost", "worker");
  await rotation.advance(await complete(), signal());
  expect(await rotation.state(signal())).toMatchObject({ phase: "issue", "waiting-for": ["lost"] });
  await plane.ledger.leave("lost", cluster.now(), signal());
  await plane.ledger.remove("lost", cluster.now(), signal());
  await rotation.advance(await complete(), signal());
  expect(await rotation.state(signal())).toHaveProperty("finish-from");
});
