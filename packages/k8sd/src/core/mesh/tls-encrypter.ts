import type { X509Certificate } from "node:crypto";
import { Duplex } from "node:stream";
import { connect, createSecureContext, TLSSocket } from "node:tls";
import { orAborted } from "@k8sd/lib/wait.ts";
import { publicKeyFromRaw } from "@libp2p/crypto/keys";
import {
  type ConnectionEncrypter,
  InvalidCryptoExchangeError,
  type MessageStream,
  type PeerId,
  type SecureConnectionOptions,
  type SecuredConnection,
  type StreamMuxerFactory,
  UnexpectedPeerError,
} from "@libp2p/interface";
import { peerIdFromPublicKey } from "@libp2p/peer-id";
import { writingTo } from "./stream-duplex.ts";
import { TlsStream } from "./tls-stream.ts";

/** A certificate with the key of a node's peer ID, and the private key. Both are PEM. */
export interface MeshCertificate {
  readonly certificate: string;
  readonly key: string;
}

export interface MeshTlsDeps {
  now(): number;
  /** The muxer of the secured connections. All nodes use the same one, so it needs no negotiation. */
  streamMuxer(): StreamMuxerFactory | undefined;
}

/**
 * TLS 1.3 with certificates that contain the key of the peer ID. libp2p's own TLS puts that key in an extension of a temporary
 * certificate, which needs an X.509 library that is larger than the rest of the mesh.
 */
export function meshTls(own: MeshCertificate, deps: MeshTlsDeps): ConnectionEncrypter {
  const { certificate: cert, key } = own;
  const options = {
    // Shared by all connections, because parsing the key is a large part of the cost of a connection.
    secureContext: createSecureContext({ cert, key, minVersion: "TLSv1.3", maxVersion: "TLSv1.3" }),
    // No CA is needed: the key identifies the peer, and the handshake proves that the peer has it.
    rejectUnauthorized: false,
  } as const;

  async function secure(
    connection: MessageStream,
    { remotePeer, signal, skipStreamMuxerNegotiation = false }: SecureConnectionOptions,
    open: (duplex: Duplex) => TLSSocket,
  ): Promise<SecuredConnection> {
    const duplex = duplexOf(connection);
    const socket = open(duplex);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    duplex.on("error", (error) => socket.destroy(error));
    socket.on("error", reject);
    socket.once("close", () =>
      reject(new InvalidCryptoExchangeError("peer closed the connection during the handshake")),
    );
    socket.once("secure", resolve);
    try {
      await (signal === undefined ? promise : orAborted(promise, signal));
      const peer = peerOf(socket.getPeerX509Certificate(), deps.now());
      if (remotePeer?.equals(peer) === false)
        throw new UnexpectedPeerError(`another peer answers at this address: ${peer}`);
      const secured = { connection: new TlsStream(connection, socket), remotePeer: peer };
      const streamMuxer = skipStreamMuxerNegotiation ? undefined : deps.streamMuxer();
      return streamMuxer === undefined ? secured : { ...secured, streamMuxer };
    } catch (error) {
      socket.destroy();
      connection.abort(error instanceof Error ? error : new Error(String(error)));
      throw error;
    }
  }

  return {
    protocol: "/k8sd/tls/1",
    secureInbound: (connection, limits = {}) =>
      secure(connection, limits, (duplex) => new TLSSocket(duplex, { ...options, isServer: true, requestCert: true })),
    secureOutbound: (connection, limits = {}) =>
      secure(connection, limits, (duplex) => connect({ ...options, socket: duplex })),
  };
}

/** Returns the peer ID of the certificate's key. Names and extensions are ignored. */
function peerOf(certificate: X509Certificate | undefined, now: number): PeerId {
  if (certificate === undefined) throw new InvalidCryptoExchangeError("peer has no certificate");
  if (certificate.validFromDate.getTime() > now)
    throw new InvalidCryptoExchangeError("peer's certificate is not valid yet");
  if (certificate.validToDate.getTime() < now) throw new InvalidCryptoExchangeError("peer's certificate has expired");
  const { publicKey } = certificate;
  if (publicKey.asymmetricKeyType !== "ed25519")
    throw new InvalidCryptoExchangeError("peer's certificate has no Ed25519 key");
  const raw = Buffer.from(publicKey.export({ format: "jwk" }).x ?? "", "base64url");
  return peerIdFromPublicKey(publicKeyFromRaw(raw));
}

/** Adapts a libp2p stream to Node's TLS. */
function duplexOf(stream: MessageStream): Duplex {
  const duplex = new Duplex({
    read: () => {
      if (stream.status === "open") stream.resume();
    },
    ...writingTo(stream),
  });
  stream.pause();
  stream.addEventListener("message", ({ data }) => {
    const chunks = data instanceof Uint8Array ? [data] : [...data];
    const wanted = chunks.map((chunk) => duplex.push(chunk)).at(-1);
    if (wanted === false && stream.status === "open") stream.pause();
  });
  stream.addEventListener("close", ({ error }) => {
    duplex.destroy(error);
  });
  return duplex;
}
