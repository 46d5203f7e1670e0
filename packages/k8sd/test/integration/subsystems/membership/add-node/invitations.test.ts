import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { expect, test } from "vitest";
import { freePorts } from "../../../../../../datastore/test/support/free-ports.ts";
import { decodeJoinToken, encodeJoinToken } from "../../../../../src/core/ledger/join-token.ts";
import { hashOfSecret, idOfHash } from "../../../../../src/core/ledger/token-rules.ts";
import { openNodeDb } from "../../../../../src/core/node-db/node-db.ts";
import { createInvitations } from "../../../../../src/subsystems/membership/add-node/invitations.ts";
import { createInvitationStore, type Invitation } from "../../../../../src/subsystems/membership/add-node/store.ts";
import { call, keyPair } from "../../../core/http/fixtures.ts";

const { signal } = new AbortController();
const token = "a-token-with-more-than-32-characters";

/** Opens a port for one machine. The state of its join tokens is that of `issued`. */
async function invite(stack: AsyncDisposableStack) {
  const files = stack.use(await mkdtempDisposable(join(tmpdir(), "invitations-")));
  const paths = { clusterCert: join(files.path, "cert"), clusterKey: join(files.path, "key") };
  const { cert, key } = keyPair("n1");
  await Promise.all([writeFile(paths.clusterCert, cert), writeFile(paths.clusterKey, key)]);
  const stored = new Map<string, Invitation>();
  const issued = { state: "valid", listed: Promise.resolve() };
  const ids: string[] = [];
  const invitations = createInvitations({
    host: { paths, interfaces: () => [] } as never,
    identity: { read: () => ({ clusterId: "c1" }) } as never,
    member: () => ({ clusterId: "c1", node: { spec: { addresses: ["127.0.0.1"] } } }) as never,
    audit: { record: () => {}, latest: () => [] },
    log: pino({ level: "silent" }),
    now: Date.now,
    store: {
      list: () => [...stored.values()],
      write: (invitation) => void stored.set(invitation.hash, invitation),
      remove: (hash) => void stored.delete(hash),
    },
    joinTokens: {
      revokeInvited: async () => {},
      create: async ({ role }) => {
        const secret = `secret-${ids.length}`;
        ids.push(idOfHash(hashOfSecret(secret)));
        return encodeJoinToken({ role, secret, fingerprint: "0".repeat(64), addresses: ["127.0.0.1:6400"] });
      },
      list: async () => {
        await issued.listed;
        return ids.map((id) => ({ id, state: issued.state })) as never;
      },
    },
  });
  stack.defer(() => invitations.close());
  const [port = 0] = await freePorts(1);
  await invitations.create({ token, ttl: 0, port }, { actor: "root", source: "unix" }, signal);
  const ask = (hostname: string, worker: unknown = false) =>
    call(`127.0.0.1:${port}`, "POST", "/cluster/api/v2.0/join", { body: { token, hostname, worker } });
  const isOpen = () =>
    call(`127.0.0.1:${port}`, "GET", "/health").then(
      () => true,
      () => false,
    );
  return { reconcile: () => invitations.controller.reconcile(signal), issued, ask, isOpen };
}

test("a machine can use its token again after the join token of its first attempt has expired", async () => {
  await using stack = new AsyncDisposableStack();
  const { reconcile, issued, ask, isOpen } = await invite(stack);
  expect(await ask("w1")).toMatchObject({ status: 200 });
  issued.state = "expired";
  await reconcile();
  expect(await ask("w1")).toMatchObject({ status: 200 });
  issued.state = "used-up";
  await reconcile();
  expect(await isOpen()).toBe(false);
});

test("a script that sends the role as text gets no token for a control plane", async () => {
  await using stack = new AsyncDisposableStack();
  const { ask } = await invite(stack);
  for (const worker of ["as-worker", "true", "yes"]) {
    expect(decodeJoinToken(JSON.parse((await ask("w1", worker)).text).join_token).role).toBe("worker");
  }
});

test("a request that arrives while the port closes is answered", async () => {
  await using stack = new AsyncDisposableStack();
  const { reconcile, issued, ask, isOpen } = await invite(stack);
  expect(await ask("w1")).toMatchObject({ status: 200 });
  const { promise, resolve } = Promise.withResolvers<void>();
  Object.assign(issued, { state: "used-up", listed: promise });
  const closed = reconcile();
  const late = ask("w2");
  // The server accepts connections in their order.
  expect(await isOpen()).toBe(true);
  resolve();
  expect(await late).toMatchObject({ status: 500, text: expect.stringContaining("Invalid token") });
  await closed;
  expect(await isOpen()).toBe(false);
});

test("a token for workers is stored so that a release without such tokens discards it", () => {
  using db = openNodeDb(":memory:");
  const store = createInvitationStore(db);
  const invitation: Invitation = {
    hash: "h",
    clusterId: "c1",
    port: 1,
    reusable: true,
    expiresAt: 1,
    workersOnly: true,
  };
  store.write(invitation);
  expect(store.list()).toEqual([invitation]);
  expect(db.prepare("SELECT value ->> 'clusterId' FROM invitation").pluck().get()).toBe("");
});
