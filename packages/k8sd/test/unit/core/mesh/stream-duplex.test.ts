import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { AbstractMessageStream } from "@libp2p/utils";
import { expect, test } from "vitest";
import { writingTo } from "../../../../src/core/mesh/stream-duplex.ts";

/** A stream that is full after every chunk. */
class FullStream extends AbstractMessageStream {
  sendData: AbstractMessageStream["sendData"] = (data) => ({ sentBytes: data.byteLength, canSendMore: false });
  sendPause = () => undefined;
  sendResume = () => undefined;
  sendReset = () => undefined;
  close = async () => undefined;
}

test("a write waits each time that the stream is full", async () => {
  const stream = new FullStream({ log: { trace: () => undefined } as never });
  const writable = new Duplex(writingTo(stream));
  let written = 0;
  for (const before of [0, 1, 2]) {
    writable.write("chunk", () => written++);
    await setImmediate();
    expect(written).toBe(before);
    stream.safeDispatchEvent("drain");
    await setImmediate();
    expect(written).toBe(before + 1);
  }
});
