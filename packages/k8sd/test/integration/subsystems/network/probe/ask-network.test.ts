import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, test } from "vitest";
import { createRun } from "../../../../../src/core/host/run.ts";
import { askNetwork } from "../../../../../src/subsystems/network/probe/ask-network.ts";

test("connections and name servers are asked at once, and each question gets its own answer", async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const names = createSocket("udp4");
  names.on("message", (message, { port, address }) => names.send(message, port, address));
  names.bind(0, "127.0.0.1");
  await once(names, "listening");
  const silent = createSocket("udp4").bind(0, "127.0.0.1");
  await once(silent, "listening");
  const closed = createServer().listen(0, "127.0.0.1");
  await once(closed, "listening");
  const { port: closedPort } = closed.address() as { port: number };
  closed.close();
  await once(closed, "close");
  const address = "127.0.0.1";
  try {
    const answers = await askNetwork(
      [
        { protocol: "dns", address, port: silent.address().port },
        { protocol: "tcp", address, port: closedPort },
        { protocol: "dns", address, port: names.address().port },
        { protocol: "tcp", address, port: (server.address() as { port: number }).port },
      ],
      createRun({}),
      AbortSignal.timeout(20_000),
    );
    expect(answers).toEqual(["silent", "refused", "open", "open"]);
  } finally {
    server.close();
    names.close();
    silent.close();
  }
});
