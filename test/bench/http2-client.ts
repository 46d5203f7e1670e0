import { once } from "node:events";
import { connect } from "node:net";

export interface Calls {
  readonly port: number;
  /** `/package.Service/Method` */
  readonly method: string;
  readonly responseBytes: number;
  /** Number of calls that run at the same time. */
  readonly concurrency: number;
  readonly ms: number;
  readonly signal: AbortSignal;
}

const type = { data: 0, headers: 1, reset: 3, settings: 4, goAway: 7, windowUpdate: 8 } as const;
const flag = { endStream: 1, ack: 1, endHeaders: 4 } as const;
const frameHeaderBytes = 9;
const grpcPrefixBytes = 5;
/** A gRPC message of 32 bytes, the size of a key. */
const request = Buffer.concat([Buffer.from([0, 0, 0, 0, 32]), Buffer.alloc(32, 1)]);
/** HPACK's static entries for `:method: POST` and `:scheme: http`. */
const staticHeaders = Buffer.from([0x83, 0x86]);

function frame(kind: number, flags: number, stream: number, payload: Uint8Array = Buffer.alloc(0)): Buffer {
  const bytes = Buffer.allocUnsafe(frameHeaderBytes + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes.set([kind, flags], 3);
  bytes.writeUInt32BE(stream, 5);
  bytes.set(payload, frameHeaderBytes);
  return bytes;
}

/**
 * Repeats a unary gRPC call over one new connection. It writes the frames itself, because the client of node:http2 takes more
 * time for a call than the servers do and would limit their rates.
 * @returns the number of completed calls
 */
export async function repeatCalls({ port, method, responseBytes, concurrency, ms, signal }: Calls): Promise<number> {
  // Like Go's client, the first call adds its headers to the HPACK table, and the others refer to them.
  const fields = { ":path": method, ":authority": "localhost", "content-type": "application/grpc", te: "trailers" };
  const text = (value: string) => Buffer.concat([Buffer.from([value.length]), Buffer.from(value)]);
  const literals = Object.entries(fields).flatMap(([name, value]) => [Buffer.from([0x40]), text(name), text(value)]);
  const firstHeaders = Buffer.concat([staticHeaders, ...literals]);
  const laterHeaders = Buffer.concat([staticHeaders, Buffer.from([65, 64, 63, 62].map((index) => 0x80 | index))]);

  const socket = connect({ host: "127.0.0.1", port, noDelay: true, signal });
  const end = performance.now() + ms;
  let started = 0;
  let completed = 0;
  let received = 0;
  let rest = Buffer.alloc(0);

  function call(): void {
    const stream = 2 * started++ + 1;
    socket.write(frame(type.headers, flag.endHeaders, stream, stream === 1 ? firstHeaders : laterHeaders));
    socket.write(frame(type.data, flag.endStream, stream, request));
  }

  function receive(kind: number, flags: number, bytes: number): void {
    if (kind === type.data) received += bytes;
    else if (kind === type.settings && (flags & flag.ack) === 0) socket.write(frame(type.settings, flag.ack, 0));
    else if (kind === type.reset || kind === type.goAway) socket.destroy(new Error(`the server sent frame ${kind}`));
    else if (kind === type.headers && (flags & flag.endStream) !== 0) {
      completed++;
      if (performance.now() < end) call();
      else if (completed === started) socket.destroy();
    }
  }

  socket.on("data", (chunk: Buffer) => {
    socket.cork();
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= frameHeaderBytes && rest.length >= frameHeaderBytes + rest.readUIntBE(0, 3)) {
      const bytes = rest.readUIntBE(0, 3);
      receive(rest.readUInt8(3), rest.readUInt8(4), bytes);
      rest = rest.subarray(frameHeaderBytes + bytes);
    }
    socket.uncork();
  });
  socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  socket.write(frame(type.settings, 0, 0));
  // A window of 1 GiB, which one run does not use up.
  socket.write(frame(type.windowUpdate, 0, 0, Buffer.from([0x40, 0, 0, 0])));
  for (let count = 0; count < concurrency; count++) call();

  await once(socket, "close");
  if (received === started * (grpcPrefixBytes + responseBytes)) return completed;
  throw new Error(`cannot measure: the server sent ${received} bytes for ${started} calls`);
}
