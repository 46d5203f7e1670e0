import { createServer } from "node:http2";
import { join } from "node:path";
import { expect, test } from "vitest";
import { grpcCall } from "../../../../src/core/components/grpc-probe.ts";
import { temporaryNode } from "./support.ts";

test("accepts answers of the size that containerd sends", async () => {
  await using node = await temporaryNode();
  const socket = join(node.base, "s");
  const message = Buffer.alloc(3 * 1024 * 1024, 7);
  const server = createServer();
  server.on("stream", (stream) => {
    const head = Buffer.alloc(5);
    head.writeUInt32BE(message.length, 1);
    stream.respond({ ":status": 200 }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.end(Buffer.concat([head, message]));
  });
  await new Promise<void>((resolve) => void server.listen(socket, resolve));
  try {
    const signal = AbortSignal.timeout(20_000);
    const answer = await grpcCall({ target: { socket }, method: "/a/B", signal, timeoutMs: 20_000 });
    expect(answer.equals(message)).toBe(true);
  } finally {
    server.close();
  }
});
