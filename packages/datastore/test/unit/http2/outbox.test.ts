import type { Duplex } from "node:stream";
import { expect, test, vi } from "vitest";
import { createOutbox, headroom, type Outgoing } from "../../../src/http2/outbox.ts";

test("reports that a slow stream has drained, also if another message was sent while the socket emptied", () => {
  const socket = { writableLength: 0, destroyed: false, cork() {}, uncork() {}, write: () => true };
  const outbox = createOutbox(socket as unknown as Duplex);
  const drained = vi.fn();
  const stream: Outgoing = {
    id: 1,
    window: 1_000_000,
    queue: [],
    queued: 0,
    trailers: undefined,
    counted: false,
    drained,
    finished: () => {},
  };
  const send = (size: number) => outbox.message(stream, Buffer.alloc(headroom + size));
  socket.writableLength = 200_000;
  send(1_000);
  expect(stream.queued).toBe(1_000);
  // The client has read a part. The socket says so only once it is empty.
  socket.writableLength = 50_000;
  send(10);
  socket.writableLength = 0;
  outbox.resume();
  expect(stream.queued).toBe(0);
  expect(drained).toHaveBeenCalledOnce();
});
