/**
 * `http2-server.ts IMPLEMENTATION METHOD BYTES` serves a gRPC method with a constant response. It sends its port to the parent
 * process, and then its resource usage for each message.
 */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";

const [implementation = "", path = "", bytes = ""] = process.argv.slice(2);
const response = Buffer.alloc(Number(bytes), 1);
const host = "127.0.0.1";

/** Each loads its own code, so that the others do not count as its memory. */
const servers: Readonly<Record<string, () => Promise<number>>> = {
  async k8sd() {
    const { createGrpcServer } = await import("@k8sd/datastore/grpc/server.ts");
    const { createLogger } = await import("@k8sd/lib/log.ts");
    const server = createGrpcServer(
      {
        keyLimits: new Map(),
        methods: new Map([[path, { kind: "unary", serve: () => (writer) => writer.raw(response) }]]),
        maxMessageBytes: 1024,
      },
      createLogger("error"),
    );
    return (await server.listen({ host, port: 0 }, undefined)).port;
  },

  async "node:http2"() {
    const { createServer } = await import("node:http2");
    const framed = Buffer.concat([Buffer.alloc(5), response]);
    framed.writeUInt32BE(response.length, 1);
    const server = createServer().on("stream", (stream) => {
      stream.resume().on("end", () => {
        stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
        stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
        stream.end(framed);
      });
    });
    await once(server.listen(0, host), "listening");
    return (server.address() as AddressInfo).port;
  },

  async "@grpc/grpc-js"() {
    const { Server, ServerCredentials } = await import("@grpc/grpc-js");
    const server = new Server({ "grpc.enable_channelz": 0 });
    const same = (message: Buffer): Buffer => message;
    const respond = (_call: unknown, done: (error: null, message: Buffer) => void) => done(null, response);
    server.register(path, respond, same, same, "unary");
    return promisify(server.bindAsync.bind(server))(`${host}:0`, ServerCredentials.createInsecure());
  },
};

const start = servers[implementation];
if (start === undefined) throw new Error(`cannot serve with ${implementation}: use ${Object.keys(servers).join(", ")}`);
process.on("message", () => process.send?.(process.resourceUsage()));
process.on("disconnect", () => process.exit());
process.send?.(await start());
