import { once } from "node:events";
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { createSecureServer, createServer, type Http2Server, type ServerHttp2Stream } from "node:http2";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { afterEach, describe, expect, test, vi } from "vitest";
import { grpcCall } from "../../../../src/core/components/grpc-probe.ts";

const call = { method: "/a/B", signal: AbortSignal.timeout(300_000), timeoutMs: 60_000 };
const headers = { ":status": 200, "content-type": "application/grpc" };

function respond(stream: ServerHttp2Stream, message: Buffer): void {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  stream.on("error", () => {}).resume();
  stream.respond(headers, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.end(Buffer.concat([head, message]));
}

/** Resolves only when the client has closed its connections. */
const closed = (server: Http2Server) => new Promise<void>((resolve) => void server.close(() => resolve()));

async function serveSocket(serve: (stream: ServerHttp2Stream) => void) {
  const directory = await mkdtempDisposable(join(tmpdir(), "k8sd-grpc-"));
  const socket = join(directory.path, "s");
  const server = createServer().on("stream", serve).listen(socket);
  await once(server, "listening");
  return { target: { socket }, [Symbol.asyncDispose]: () => closed(server).then(directory.remove) };
}

async function serveTls(altName: string) {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-grpc-"));
  const args = `req -x509 -newkey ed25519 -nodes -subj /CN=test -keyout key -out cert -addext subjectAltName=${altName}`;
  await execa("openssl", args.split(" "), { cwd: directory.path });
  const [key, cert] = [await readFile(join(directory.path, "key")), await readFile(join(directory.path, "cert"))];
  const server = createSecureServer({ key, cert, ca: cert, requestCert: true });
  server.on("stream", (stream) => respond(stream, Buffer.from("ok"))).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { target: { url, ca: cert, cert, key }, [Symbol.asyncDispose]: () => closed(server) };
}

afterEach(() => void vi.unstubAllEnvs());

describe("grpcCall", () => {
  test("accepts responses of the size that containerd sends", async () => {
    const message = Buffer.alloc(15 * 1024 * 1024, 7);
    await using server = await serveSocket((stream) => respond(stream, message));
    expect((await grpcCall({ ...call, target: server.target })).equals(message)).toBe(true);
  });

  test("reports the server's status", async () => {
    await using server = await serveSocket((stream) =>
      stream.resume().respond({ ...headers, "grpc-status": "12", "grpc-message": "unknown" }, { endStream: true }),
    );
    await expect(grpcCall({ ...call, target: server.target })).rejects.toMatchObject({ code: 12, message: "unknown" });
  });

  test("reports a missing socket", async () => {
    await using server = await serveSocket(() => {});
    const socket = `${server.target.socket}-missing`;
    await expect(grpcCall({ ...call, target: { socket } })).rejects.toThrow(/^connect ENOENT \S+-missing$/);
  });

  test("ends at its deadline", async () => {
    await using server = await serveSocket((stream) => stream.on("error", () => {}));
    await expect(grpcCall({ ...call, target: server.target, timeoutMs: 500 })).rejects.toThrow(
      "no answer within 0.5 s",
    );
  });

  test("ends with the reason of a cancellation", async () => {
    const stop = new AbortController();
    await using server = await serveSocket((stream) => {
      stream.on("error", () => {});
      stop.abort(new Error("stopped"));
    });
    await expect(grpcCall({ ...call, target: server.target, signal: stop.signal })).rejects.toThrow("stopped");
  });

  test("verifies the address in the server's certificate, not the name", async () => {
    await using byAddress = await serveTls("IP:127.0.0.1");
    expect(String(await grpcCall({ ...call, target: byAddress.target }))).toBe("ok");
    await using byName = await serveTls("DNS:localhost");
    await expect(grpcCall({ ...call, target: byName.target })).rejects.toThrow("does not match certificate's altnames");
  });

  test("ignores a proxy in the environment", async () => {
    await using proxy = createTcpServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    await once(proxy, "listening");
    const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    for (const name of ["grpc_proxy", "https_proxy", "http_proxy"]) vi.stubEnv(name, url);
    for (const name of ["no_grpc_proxy", "no_proxy"]) vi.stubEnv(name, "");
    await using server = await serveTls("IP:127.0.0.1");
    expect(String(await grpcCall({ ...call, target: server.target }))).toBe("ok");
  });
});
