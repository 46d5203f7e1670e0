import { randomBytes } from "node:crypto";
import { chmod, chown, lstat, mkdtemp, rename, rm } from "node:fs/promises";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer, type Server as TlsServer } from "node:https";
import { type AddressInfo, connect, type Socket } from "node:net";
import { dirname, join } from "node:path";
import { createSecureContext, type SecureContext, type TLSSocket } from "node:tls";
import { AppError, errorCode, isMissingFile } from "@k8sd/lib/app-error.ts";
import { limitConnections, type Members } from "./limit-connections.ts";

export interface Listener {
  /** Path of the socket, or `ip:port`. */
  readonly address: string;
  /** Accepts no more connections, and closes the open ones at the deadline. May be called twice. */
  close(deadlineMs: number): Promise<void>;
}

export interface TlsKeyPair {
  /** PEM. */
  readonly cert: string;
  readonly key: string;
}

export interface TlsCertificates extends TlsKeyPair {
  /** Other certificates, for clients that ask for them with a server name. */
  readonly byName?: ReadonlyMap<string, TlsKeyPair>;
}

export interface TlsOptions extends TlsCertificates {
  readonly members?: Members;
  /** "" = all addresses. */
  readonly host: string;
  readonly port: number;
  /** The authority of client certificates, in PEM. Node.js then knows whether a client's certificate is valid. */
  readonly ca?: string;
  /** Takes the connections of clients that offer only HTTP/2, as gRPC's do. Without it these clients are refused. */
  readonly http2?: (socket: TLSSocket) => void;
}

export interface TlsListener extends Listener {
  /** Uses other certificates for new connections. */
  reload(certificates: TlsCertificates): void;
}

/** Limits for slow clients. No real client takes a minute to send a body. */
const limits = { headersTimeout: 10_000, requestTimeout: 60_000, maxHeaderSize: 16 * 1024 } as const;

/** On the unix socket, whose clients are trusted. */
const maxConnections = 1024;

const socketMode = 0o660;

/** The kernel's limit for the path of a socket, without the final NUL. */
const maxSocketPath = 107;

/**
 * Listens on a unix socket. The socket is bound in a private directory, gets its mode and group, and is then renamed, so that no
 * client can connect before. Replaces the socket of a dead process, but not one that is in use.
 */
export async function listenUnix(
  options: { readonly path: string; readonly gid?: number },
  handler: RequestListener,
): Promise<Listener> {
  const { path } = options;
  if (Buffer.byteLength(path) > maxSocketPath) {
    throw new AppError("invalid", `cannot listen on ${path}: the path is longer than ${maxSocketPath} bytes`, {
      field: "--state-dir",
      remedy: "Use a state directory with a shorter path.",
    });
  }
  await requireFree(path);
  const server = createServer(limits, handler);
  server.maxConnections = maxConnections;
  const closeServer = closer(server);
  // The temporary name is short, because the path limit applies to it too.
  const directory = await mkdtemp(join(dirname(path), ".s"));
  try {
    const temporary = join(directory, "s");
    await listening(server, path, () => server.listen(temporary));
    await chmod(temporary, socketMode);
    if (options.gid !== undefined) await chown(temporary, process.getuid?.() ?? 0, options.gid);
    await rename(temporary, path);
  } catch (error) {
    server.close();
    throw error;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
  const { ino } = await lstat(path);
  return {
    address: path,
    close: async (deadlineMs) => {
      const current = await lstat(path).catch(() => undefined);
      if (current?.ino === ino) await rm(path, { force: true });
      await closeServer(deadlineMs);
    },
  };
}

/**
 * Listens for HTTPS. Client certificates are requested, and a client without a valid one is not refused here: access.ts compares
 * keys with the members', and the agent API reads roles.
 */
export async function listenTls(options: TlsOptions, handler: RequestListener): Promise<TlsListener> {
  const { host, port, ca, http2, members } = options;
  const context = ({ cert, key }: TlsKeyPair) => ({
    cert,
    key,
    minVersion: "TLSv1.2" as const,
    ...(ca === undefined ? {} : { ca }),
  });
  const contexts = ({ byName = new Map<string, TlsKeyPair>() }: TlsCertificates): ReadonlyMap<string, SecureContext> =>
    new Map([...byName].map(([name, pair]) => [name, createSecureContext(context(pair))]));
  let named = contexts(options);
  const server = createTlsServer(
    {
      ...limits,
      ...context(options),
      SNICallback: (name, choose) => choose(null, named.get(name)),
      requestCert: true,
      rejectUnauthorized: false,
      handshakeTimeout: limits.headersTimeout,
      // All control planes share a certificate, and must not resume each other's TLS sessions.
      sessionIdContext: randomBytes(16).toString("hex"),
      ...(http2 === undefined ? { ALPNProtocols: ["http/1.1"] } : { ALPNCallback: chooseProtocol }),
    },
    handler,
  );
  if (http2 !== undefined) divertHttp2(server, http2);
  limitConnections(server, members);
  const close = closer(server);
  await listening(server, `${host}:${port}`, () => server.listen(port, ...(host === "" ? [] : [host])));
  const bound = server.address() as AddressInfo;
  const boundHost = bound.family === "IPv6" ? `[${bound.address}]` : bound.address;
  return {
    address: `${boundHost}:${bound.port}`,
    reload: (certificates) => {
      server.setSecureContext(context(certificates));
      named = contexts(certificates);
    },
    close,
  };
}

/** Clients such as curl offer both, and are answered in HTTP/1.1. */
function chooseProtocol({ protocols }: { readonly protocols: readonly string[] }): string | undefined {
  return ["http/1.1", "h2"].find((protocol) => protocols.includes(protocol));
}

/** Node.js handles a connection in a listener of its own, which would read HTTP/1.1. */
function divertHttp2(server: TlsServer, http2: (socket: TLSSocket) => void): void {
  const usual = server.listeners("secureConnection");
  server.removeAllListeners("secureConnection");
  server.on("secureConnection", (socket) => {
    if (socket.alpnProtocol === "h2") http2(socket);
    else for (const listener of usual) listener.call(server, socket);
  });
}

async function listening(server: Server | TlsServer, where: string, listen: () => unknown): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  server.once("error", reject);
  server.once("listening", resolve);
  listen();
  try {
    await promise;
  } catch (error) {
    throw new AppError("conflict", `cannot listen on ${where}`, {
      cause: error,
      remedy:
        errorCode(error) === "EADDRNOTAVAIL"
          ? "Use an address of this machine."
          : "Stop the process that uses the address.",
    });
  } finally {
    server.off("error", reject);
  }
}

function closer(server: Server | TlsServer): (deadlineMs: number) => Promise<void> {
  // Node.js only tracks TLS connections after their handshake, which a silent client never finishes.
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  let closing: Promise<void> | undefined;
  return (deadlineMs) => {
    closing ??= new Promise((resolve) => {
      const cut = setTimeout(() => {
        for (const socket of sockets) socket.destroy();
      }, deadlineMs);
      server.close(() => {
        clearTimeout(cut);
        resolve();
      });
      server.closeIdleConnections();
    });
    return closing;
  };
}

async function requireFree(path: string): Promise<void> {
  let isSocket: boolean;
  try {
    isSocket = (await lstat(path)).isSocket();
  } catch (error) {
    if (isMissingFile(error)) return;
    throw error;
  }
  if (!isSocket) {
    throw new AppError("conflict", `cannot listen on ${path}: a file that is not a socket is in the way`, {
      remedy: "Move the file away if nothing needs it.",
    });
  }
  if (await answersOn(path)) {
    throw new AppError("conflict", `cannot listen on ${path}: another process is listening there`, {
      remedy: "Stop the other k8sd, or give this one its own state directory.",
    });
  }
}

function answersOn(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    // The connection is refused when the socket's process has ended.
    socket.once("error", () => resolve(false));
  });
}
