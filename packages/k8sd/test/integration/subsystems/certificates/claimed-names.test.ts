import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { ClusterConfig } from "../../../../src/core/config/types.ts";
import { listenTls, type TlsKeyPair } from "../../../../src/core/http/listeners.ts";
import type { Contact } from "../../../../src/core/mesh/contact.ts";
import { refuseForeignClaim } from "../../../../src/subsystems/certificates/claimed-names.ts";
import { keyOf, keyPair } from "../../core/http/fixtures.ts";
import { freePort } from "../membership/join/nodes.ts";

const config = { kubelet: {}, network: {}, apiserver: {}, api: {} } as ClusterConfig;
const ownerPair = keyPair("w1");
const address = "192.0.2.11";
const refusal = "cannot use the address of w1";
const silent = { silentSince: "2026-08-20T10:00:00Z" };

async function listen(pair: TlsKeyPair) {
  const listener = await listenTls({ host: "127.0.0.1", port: await freePort(), ...pair }, (_request, response) =>
    response.end(),
  );
  onTestFinished(() => listener.close(0));
  return listener;
}

/** A new worker asks for the address of a member whose k8sd is recorded at `k8sdAddress`. */
function claim(k8sdAddress: string, source: string, contact: Contact, role: "worker" | "control-plane" = "worker") {
  const at = { addresses: [address], k8sdAddress };
  const publicKeyFingerprint = keyOf(ownerPair.cert);
  const owner = { ...at, id: "w1", name: "w1", role, state: "active", publicKeyFingerprint } as const;
  const inUse = { config, members: [owner], contact: () => contact };
  return refuseForeignClaim(
    { ...at, id: "w2", name: "w2", role: "worker", source },
    inUse,
    AbortSignal.timeout(60_000),
  );
}

test("refuses the address of a worker that responds there, also from that address and while the mesh misses it", async () => {
  const owner = await listen(ownerPair);
  await expect(claim(owner.address, address, "answers")).rejects.toThrow(refusal);
  await expect(claim(owner.address, "192.0.2.12", silent)).rejects.toThrow(refusal);
});

test.each([
  ["the API port accepts connections and shows no key", 0],
  ["only the mesh port is open", 1],
])("refuses the address while %s", async (_what, offset) => {
  const port = await freePort();
  await using server = createServer((socket) => socket.destroy()).listen(port + offset, "127.0.0.1");
  await once(server, "listening");
  await expect(claim(`127.0.0.1:${port}`, address, "answers")).rejects.toThrow(refusal);
});

test("accepts the address of a worker that has left it, from that address or while that worker is silent", async () => {
  const successor = await listen(keyPair("w2"));
  await claim(successor.address, `::ffff:${address}`, "answers");
  await successor.close(0);
  await claim(successor.address, address, "answers");
  await claim(successor.address, "192.0.2.12", silent);
  await expect(claim(successor.address, "192.0.2.12", "answers")).rejects.toThrow(refusal);
  await expect(claim(successor.address, address, silent, "control-plane")).rejects.toThrow(refusal);
});
