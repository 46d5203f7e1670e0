import { once } from "node:events";
import { mkdtempDisposable, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { NetworkInterface } from "../../../../src/core/host/host.ts";
import { createPaths } from "../../../../src/core/host/paths.ts";
import { createNodeKey } from "../../../../src/core/node/key.ts";
import type { Self } from "../../../../src/core/node/record.ts";
import { findOriginal } from "../../../../src/core/peers/find-original.ts";
import { generateKey } from "../../../../src/core/pki/keys.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";
import { keyPair } from "../http/fixtures.ts";

const nic = (name: string, address: string): NetworkInterface => ({
  name,
  addresses: [{ address, family: address.includes(":") ? 6 : 4, prefix: 24, internal: false }],
});

/** A copy of the worker w, which had 192.0.2.10 and whose k8sd answers on a port of this machine. */
async function aCopy() {
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(await mkdtempDisposable(join(tmpdir(), "k8sd-original-")));
  const pair = keyPair("w");
  const serverCert = join(directory.path, "server.crt");
  await writeFile(serverCert, pair.cert);
  let asked = 0;
  const server = createServer(pair, (_request, response) => {
    asked += 1;
    response.writeHead(403, { "x-error-kind": "forbidden" });
    response.end(JSON.stringify({ type: "error", error: "not allowed" }));
  }).listen(0, "127.0.0.1");
  stack.defer(() => void server.close());
  await once(server, "listening");
  const k8sdAddress = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const node = aBootstrapInput({ kubernetes: false });
  const spec = { ...node.spec, name: "w", role: "worker", addresses: ["192.0.2.10"], k8sdAddress } as const;
  const self = { id: "w", clusterId: "c", node: { ...node, spec } } as Self;
  const paths = { ...createPaths({ root: directory.path, snap: "/snap", snapCommon: "/common" }), serverCert };
  const owned = stack.move();
  return {
    asked: () => asked,
    serverCert,
    original: { name: "w", address: k8sdAddress },
    find: (interfaces: () => readonly NetworkInterface[]) =>
      findOriginal(
        self,
        { host: { interfaces, paths }, nodeKey: createNodeKey(generateKey()) },
        AbortSignal.timeout(60_000),
      ),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

test("a copy asks for the original when its network is up, not when only a bridge or a link-local address is there", async () => {
  await using copy = await aCopy();
  const early = [nic("eth0", "fe80::1"), nic("docker0", "172.17.0.1"), nic("eth1", "2001:db8::7")];
  const askedEarly: number[] = [];
  const found = await copy.find(() => {
    askedEarly.push(copy.asked());
    return askedEarly.length < 3 ? early : [...early, nic("eth0", "192.0.2.77")];
  });
  expect(found).toEqual(copy.original);
  expect(askedEarly).toEqual([0, 0, 0]);
});

test("a node whose certificate is deleted, as in an interrupted leave, looks for no original", async () => {
  await using copy = await aCopy();
  await rm(copy.serverCert);
  expect(await copy.find(() => [nic("eth0", "192.0.2.77")])).toBeUndefined();
  expect(copy.asked()).toBe(0);
});
