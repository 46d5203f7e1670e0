import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, test } from "vitest";
import { createResidentAsker } from "../../../../../src/subsystems/network/probe/resident-asker.ts";

const address = "127.0.0.1";

test.runIf(process.getuid?.() === 0)("answers again and again, and is silent without its namespace", async () => {
  await using server = createServer((socket) => socket.destroy()).listen(0, address);
  await using names = createSocket("udp4");
  names.on("message", (message, from) => names.send(message, from.port, from.address)).bind(0, address);
  await Promise.all([once(server, "listening"), once(names, "listening")]);
  const questions = [
    { protocol: "tcp", address, port: (server.address() as AddressInfo).port },
    { protocol: "tcp", address, port: 9 },
    { protocol: "dns", address, port: names.address().port },
    { protocol: "dns", address, port: 9 },
  ] as const;
  const asker = createResidentAsker(process.env.PATH ?? "");
  const { signal } = new AbortController();
  for (let round = 0; round < 2; round++) {
    await expect
      .poll(() => asker.ask(questions, `/proc/${process.pid}/ns/net`, signal))
      .toEqual(["open", "refused", "open", "silent"]);
  }
  asker.close();
  expect(await asker.ask(questions, "/nowhere", signal)).toEqual(["silent", "silent", "silent", "silent"]);
});
