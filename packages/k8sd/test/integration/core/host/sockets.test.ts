import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { readSockets } from "../../../../src/core/host/sockets.ts";

test.each([
  ["127.0.0.1", "127.0.0.7"],
  ["::1", "::1"],
])("lists a connection to %s from %s", async (host, localAddress) => {
  const server = createServer().listen(0, host);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host, port, localAddress });
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  await once(socket, "connect");
  expect(await readSockets("tcp", "connected")).toContainEqual(
    expect.objectContaining({ localAddress, remotePort: port }),
  );
});
