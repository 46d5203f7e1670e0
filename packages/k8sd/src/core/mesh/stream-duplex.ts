import { Duplex, type DuplexOptions } from "node:stream";
import type { MessageStream, Stream } from "@libp2p/interface";

/** Adapts a stream of a libp2p connection to Node's streams. Each direction ends on its own, as in TCP. */
export function streamDuplex(stream: Stream): Duplex {
  const duplex = new Duplex({
    read: () => {
      if (stream.readStatus === "paused") stream.resume();
    },
    ...writingTo(stream),
    destroy: (error, done) => {
      stream.abort(error ?? new Error("the connection was closed"));
      done(error);
    },
  });
  const pauseWhenFull = (): void => {
    if (stream.readStatus === "readable" && duplex.readableLength >= duplex.readableHighWaterMark) stream.pause();
  };
  stream.addEventListener("message", ({ data }) => {
    // Later, because a pause during `resume` would not reach the sender.
    if (!duplex.push(data.subarray())) queueMicrotask(pauseWhenFull);
  });
  if (stream.readableEnded) duplex.push(null);
  else stream.addEventListener("end", () => duplex.push(null));
  stream.addEventListener("close", ({ error }) => {
    if (error !== undefined || !duplex.writableEnded) duplex.destroy(error);
  });
  return duplex;
}

/** The writable side of a Duplex over a libp2p stream. A write waits while the stream is full. */
export function writingTo(stream: MessageStream): Required<Pick<DuplexOptions, "write" | "final">> {
  return {
    write: (chunk: Uint8Array, _encoding, done) => {
      try {
        // `onDrain` waits only the first time.
        if (stream.send(chunk)) done();
        else stream.addEventListener("drain", () => done(), { once: true });
      } catch (error) {
        // The stream is already closed.
        done(error as Error);
      }
    },
    final: (done) => {
      stream.close().then(() => done(), done);
    },
  };
}
