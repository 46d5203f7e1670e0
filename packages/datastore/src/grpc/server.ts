import { createServer, type ListenOptions, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket, Server as TlsServer } from "node:tls";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import { type Connection, createConnection, type Receiver, type ServerStream } from "../http2/connection.ts";
import { grpcStatus } from "../protocol/enums.ts";
import { EtcdError, etcdErrors } from "../protocol/errors.ts";
import { createPermission, type KeyLimits } from "../protocol/permission.ts";
import { type CallContext, type Method, refuse, type StreamCall, serveStream, serveUnary } from "./call.ts";
import { createFairScheduler } from "./fair-scheduler.ts";
import { createMessageWriter } from "./message-writer.ts";
import { createWebServer, type WebPages } from "./web-pages.ts";

export interface TlsFiles {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  readonly ca: string | Buffer | undefined;
  readonly requireClientCertificate: boolean;
}

export interface GrpcServer {
  listen(where: ListenOptions, tls: TlsFiles | undefined): Promise<{ readonly port: number }>;
  /** Uses other certificates for new connections. Throws when the key does not match. */
  reload(tls: TlsFiles): void;
  stop(): Promise<void>;
}

export interface GrpcServerOptions {
  readonly keyLimits: KeyLimits;
  readonly methods: ReadonlyMap<string, Method>;
  readonly pages?: WebPages;
  /** Larger messages are rejected before they are buffered. */
  readonly maxMessageBytes: number;
}

/** Further requests of a connection wait while the client has more unread responses than this. */
const maxQueuedBytes = 128 * 1024;
/** How long running calls may take at a stop. A write needs a few milliseconds, and clients retry the others. */
const drainMs = 500;
/** Keep-alive probes detect clients that vanished. */
const socketOptions = { keepAlive: true, keepAliveInitialDelay: 30_000, noDelay: true };
const tlsHandshakeMs = 10_000;
const ignoredCall: Receiver = { data() {}, ended() {}, drained() {}, closed() {} };

/** Serves gRPC over our own implementation of HTTP/2, because Node's takes several times the CPU time for a call (ADR 1). */
export function createGrpcServer(options: GrpcServerOptions, log: Logger): GrpcServer {
  const { methods, keyLimits, maxMessageBytes } = options;
  const web = createWebServer(options.pages ?? new Map());
  const servers: Server[] = [];
  const connections = new Set<Connection>();
  const writer = createMessageWriter();
  const scheduler = createFairScheduler();
  const openCalls = new Set<StreamCall>();

  const permissions = new Map([...keyLimits].map(([name, prefixes]) => [name, createPermission(prefixes)]));

  function serve(socket: Socket, clientName?: string): void {
    const slot = scheduler.join(() => connection.queuedBytes <= maxQueuedBytes);
    const permission = clientName === undefined ? undefined : permissions.get(clientName);
    const context: CallContext = { maxMessageBytes, permission, log, writer, inTurn: slot.run, sent: scheduler.sent };
    const open = (path: string, stream: ServerStream): Receiver => {
      const method = methods.get(path);
      if (method?.kind === "unary") return serveUnary(stream, method, context);
      if (method?.kind === "stream") return serveStream(stream, method, context, openCalls);
      const page = web.open(path, stream);
      if (page !== undefined) return page;
      refuse(stream, new EtcdError(grpcStatus.unimplemented, `unknown method ${path}`), log);
      return ignoredCall;
    };
    const connection = createConnection(socket, {
      open,
      drained: slot.resume,
      failed: (error) => log.debug({ err: error }, "Connection failed"),
      closed() {
        slot.leave();
        connections.delete(connection);
      },
    });
    connections.add(connection);
  }

  return {
    async listen(where, tls) {
      const server = tls ? createSecureServer(tls, serve, web.accept) : createServer(socketOptions, serve);
      server.on("tlsClientError", (error) => log.debug({ err: error }, "TLS handshake failed"));
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      server.once("error", reject);
      server.listen(where, resolve);
      try {
        await promise;
      } catch (error) {
        const place = where.path ?? `${where.host}:${where.port}`;
        throw new AppError("conflict", `cannot listen on ${place}`, {
          remedy: "Free the address, or choose another one with --listen-client-urls.",
          cause: error,
        });
      }
      server.on("error", (error) => log.error({ err: error }, "Listener failed"));
      servers.push(server);
      const address = server.address();
      return { port: address && typeof address === "object" ? address.port : 0 };
    },
    reload(tls) {
      for (const server of servers) if (server instanceof TlsServer) server.setSecureContext(contextOf(tls));
    },
    async stop() {
      const closed = servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve())));
      for (const connection of connections) connection.close();
      for (const call of openCalls) call.end(etcdErrors.stopped());
      web.stop();
      const timer = setTimeout(() => {
        for (const connection of connections) connection.destroy();
      }, drainMs);
      await Promise.all(closed);
      clearTimeout(timer);
    },
  };
}

function createSecureServer(
  tls: TlsFiles,
  serve: (socket: TLSSocket, clientName: string | undefined) => void,
  serveWeb: (socket: TLSSocket) => void,
): Server {
  const options = {
    ...socketOptions,
    ...contextOf(tls),
    requestCert: tls.requireClientCertificate,
    rejectUnauthorized: tls.requireClientCertificate,
    ALPNProtocols: ["h2", "http/1.1"],
    handshakeTimeout: tlsHandshakeMs,
  };
  return createTlsServer(options, (socket) => {
    if (socket.alpnProtocol === "h2") serve(socket, commonName(socket));
    else serveWeb(socket);
  });
}

const contextOf = ({ cert, key, ca }: TlsFiles) => ({
  cert,
  key,
  ...(ca === undefined ? {} : { ca }),
  minVersion: "TLSv1.2" as const,
});

/** Returns the common name of a verified client certificate. */
function commonName(socket: TLSSocket): string | undefined {
  if (!socket.authorized) return undefined;
  const { CN } = socket.getPeerCertificate().subject;
  return Array.isArray(CN) ? CN.at(-1) : CN;
}
