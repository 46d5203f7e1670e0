import { EventEmitter } from "node:events";
import type { Server } from "node:net";
import { expect, test } from "vitest";
import { limitConnections } from "../../../../src/core/http/limit-connections.ts";

test("many strangers displace neither members nor a client with few connections", () => {
  const server = new EventEmitter();
  const members = { hasAddress: (address: string) => address === "10.0.0.1", hasKey: () => false };
  limitConnections(server as Server, members, { perClient: 3, strangers: 4 });
  const closed: string[] = [];
  const open = (remoteAddress: string, name: string) =>
    server.emit(
      "connection",
      Object.assign(new EventEmitter(), { remoteAddress, remotePort: name, destroy: () => closed.push(name) }),
    );
  for (const name of ["m1", "m2", "m3"]) open("::ffff:10.0.0.1", name);
  open("10.1.0.1", "a1");
  for (const name of ["b1", "b2", "b3", "b4"]) open("10.1.0.2", name);
  open("10.1.0.3", "c1");
  open("10.1.0.4", "d1");
  expect(closed).toEqual(["b1", "b2", "b3"]);
});
