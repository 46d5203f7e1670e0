import type { ReserveRequest } from "@k8sd/api-types";
import { expect, vi } from "vitest";
import { decodeJoinToken } from "../../../../../src/core/ledger/join-token.ts";
import { createNodeKey } from "../../../../../src/core/node/key.ts";
import { createPeerClient } from "../../../../../src/core/peers/client.ts";
import { generateKey } from "../../../../../src/core/pki/keys.ts";
import { freePort, type TestNode, token } from "./nodes.ts";

export const signal = (): AbortSignal => AbortSignal.timeout(240_000);

/** A machine with a key and a join token, without a daemon. It is not in the mesh, so nobody connects to its addresses. */
export async function aGuest(founder: TestNode, name: string, joinToken?: string) {
  const decoded = decodeJoinToken(joinToken ?? (await token(founder, { name: "", worker: true, ttl: 0 })));
  const identity = createNodeKey(generateKey()).certificate("guest");
  const link = createPeerClient({ ...decoded, identity, retryForMs: 0 });
  const request: ReserveRequest = {
    secret: decoded.secret,
    name,
    role: "worker",
    addresses: ["127.0.0.1"],
    "k8sd-address": `127.0.0.1:${await freePort()}`,
    versions: {},
    requests: {},
  };
  return {
    link,
    request,
    client: { cert: identity.certificate, key: identity.key },
    reserve: (change: Partial<ReserveRequest> = {}) => link.reserve({ ...request, ...change }, signal()),
  };
}

export type Guest = Awaited<ReturnType<typeof aGuest>>;

/** A guest that has joined. */
export async function aWorker(founder: TestNode, name: string, change: Partial<ReserveRequest> = {}): Promise<Guest> {
  const guest = await aGuest(founder, name);
  await guest.reserve(change);
  await guest.link.advance("begin", signal());
  await guest.link.advance("commit", signal());
  await vi.waitUntil(() => isTrusted(guest), 60_000);
  return guest;
}

export const isTrusted = ({ link }: Guest): Promise<boolean> =>
  link.members(signal()).then(
    () => true,
    () => false,
  );

/** Calls an endpoint as root, and expects a success. */
export async function asRoot<T>(node: TestNode, method: string, path: string, body?: object): Promise<T> {
  const { json } = await node.call(method, path, body);
  expect(json.error).toBe("");
  return json.metadata as T;
}
