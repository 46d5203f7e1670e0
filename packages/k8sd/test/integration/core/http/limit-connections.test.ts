import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { limitConnections } from "../../../../src/core/http/limit-connections.ts";
import type { TlsKeyPair } from "../../../../src/core/http/listeners.ts";
import { keyOf, keyPair } from "./fixtures.ts";

test("a member's key has a limit of its own, which Pods with the same address cannot use up", async () => {
  const [member, pod] = [keyPair("w1"), keyPair("w1")];
  const server = createServer({ ...keyPair("n1"), requestCert: true, rejectUnauthorized: false }, (socket) => {
    socket.on("error", () => undefined).write("welcome");
  });
  const members = { hasAddress: () => true, hasKey: (key: string) => key === keyOf(member.cert) };
  limitConnections(server, members, { perClient: 2, strangers: 2 });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const sockets: TLSSocket[] = [];
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  async function open(...pairs: readonly Partial<TlsKeyPair>[]): Promise<void> {
    for (const pair of pairs) {
      const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false, ...pair });
      sockets.push(socket.on("error", () => undefined));
      await once(socket, "data");
    }
  }
  const closed = () => sockets.flatMap(({ destroyed }, index) => (destroyed ? [index] : []));
  await open(member, pod, {}, pod, {});
  await expect.poll(closed).toEqual([1, 2]);
  await open(member, member);
  await expect.poll(closed).toEqual([0, 1, 2, 3]);
});
