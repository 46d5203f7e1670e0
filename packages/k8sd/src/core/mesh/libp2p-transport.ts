import { createHash } from "node:crypto";
import { type GossipSub, gossipsub, StrictNoSign, TopicValidatorResult } from "@libp2p/gossipsub";
import { identify } from "@libp2p/identify";
import type { Connection, Libp2p, Stream } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { createLibp2p } from "libp2p";
import { limits } from "./codec.ts";
import { createFrameReader, frame } from "./frames.ts";
import type { MeshIdentity } from "./identity.ts";
import { listenMultiaddr, type Resolve, resolveAddresses } from "./multiaddrs.ts";
import { classify, type DialPhase, type Problem } from "./reachability.ts";
import { streamDuplex } from "./stream-duplex.ts";
import { type MeshCertificate, meshTls } from "./tls-encrypter.ts";
import type { Transport, TransportDeps } from "./transport.ts";

export interface Libp2pOptions {
  /** IP addresses to listen on. */
  readonly hosts: readonly string[];
  /** 0 selects any free port. */
  readonly port: number;
  /** Part of the pubsub topic, so that clusters stay separate. */
  readonly clusterId: string;
}

export interface Libp2pDeps extends TransportDeps {
  readonly identity: MeshIdentity;
  /** For the key of `identity`. */
  readonly certificate: MeshCertificate;
  readonly resolve: Resolve;
  now(): number;
}

/** In milliseconds. */
const deadlines = { connect: 4_000, addressDial: 1_500, upgrade: 3_000, stop: 3_000 } as const;
const protocol = "/k8sd/mesh/1";
const linksProtocol = "/k8sd/links/1";
const pipeProtocol = "/k8sd/pipe/1";
/** Each `kubectl exec` and `port-forward` takes a pipe. */
const pipeLimits = { maxInboundStreams: 256, maxOutboundStreams: 256 } as const;
/** Above this, libp2p closes the least used connections. They are opened again when needed. */
const maxConnections = 400;
/** A peer normally opens one stream, and another one if it lost the first without our noticing. */
const maxStreams = 4;
/** After a failed attempt messages are dropped for this long. The time doubles up to the second number. */
const backoffMs = [200, 5_000] as const;
/** Messages that wait for a connection: a few probes and updates. Later ones are dropped. */
const maxWaiting = 32;

interface Peer {
  stream: Stream | undefined;
  opening: Promise<void> | undefined;
  waiting: Uint8Array[];
  failures: number;
  retryAt: number;
  problem: Problem | undefined;
}

export async function createLibp2pTransport(options: Libp2pOptions, deps: Libp2pDeps): Promise<Transport> {
  const topic = `k8sd/ledger/${options.clusterId}`;
  const peers = new Map<string, Peer>();
  const connected = new Set<string>();
  const stopping = new AbortController();
  const denied = (peerId: { toString(): string }): boolean => !deps.admitted(peerId.toString());

  const node: Libp2p<{ pubsub: GossipSub }> = await createLibp2p({
    privateKey: deps.identity.privateKey,
    addresses: { listen: options.hosts.map((host) => listenMultiaddr(host, options.port)) },
    transports: [tcp()],
    connectionEncrypters: [
      (components) =>
        meshTls(deps.certificate, {
          now: deps.now,
          // A function, because the upgrader does not exist yet.
          streamMuxer: () => components.upgrader.getStreamMuxers().values().next().value,
        }),
    ],
    streamMuxers: [yamux({ enableKeepAlive: false })],
    connectionGater: {
      denyDialPeer: denied,
      denyInboundEncryptedConnection: denied,
      denyOutboundEncryptedConnection: denied,
    },
    // The failure detector decides which nodes are alive, so libp2p must not close connections for that reason.
    connectionMonitor: { enabled: false },
    connectionManager: {
      maxConnections,
      maxParallelDials: 32,
      dialTimeout: deadlines.connect,
      // Keeps the order of the address book. By default, public addresses would come before private ones.
      addressSorter: () => 0,
      addressDialTimeout: deadlines.addressDial,
      inboundUpgradeTimeout: deadlines.upgrade,
      outboundStreamProtocolNegotiationTimeout: deadlines.upgrade,
      inboundStreamProtocolNegotiationTimeout: deadlines.upgrade,
      // Per second and address: many nodes behind one NAT address may reconnect at once.
      inboundConnectionThreshold: 64,
      maxIncomingPendingConnections: 64,
      reconnectRetries: 0,
    },
    services: {
      identify: identify({ runOnConnectionOpen: true, maxMessageSize: 8 * 1024 }),
      pubsub: gossipsub({
        allowedTopics: [topic],
        allowPublishToZeroTopicPeers: true,
        ignoreDuplicatePublishError: true,
        emitSelf: false,
        doPX: false,
        floodPublish: false,
        // Low, because each step costs every node one more message per change. The replica's own pushes and pulls fill gaps.
        D: 4,
        Dlo: 3,
        Dhi: 6,
        Dout: 1,
        // Messages contain their own signature, because they are also sent outside of pubsub.
        globalSignaturePolicy: StrictNoSign,
        msgIdFn: (message) => createHash("sha256").update(message.data).digest(),
        maxInboundDataLength: limits.messageBytes,
        maxOutboundBufferSize: 4 * limits.messageBytes,
        maxInboundStreams: 2,
        maxOutboundStreams: 2,
        decodeRpcLimits: {
          maxSubscriptions: 2,
          maxMessages: 64,
          maxIhaveMessageIDs: 256,
          maxIwantMessageIDs: 256,
          maxIdontwantMessageIDs: 256,
          maxControlMessages: 64,
          maxPeerInfos: 0,
        },
      }),
    },
  });

  function peerOf(id: string): Peer {
    const known = peers.get(id);
    if (known !== undefined) return known;
    const peer: Peer = {
      stream: undefined,
      opening: undefined,
      waiting: [],
      failures: 0,
      retryAt: 0,
      problem: undefined,
    };
    peers.set(id, peer);
    return peer;
  }

  const openConnections = (id: string): readonly Connection[] =>
    node.getConnections(peerIdFromString(id)).filter(({ status }) => status === "open");

  async function openStream(id: string, signal: AbortSignal): Promise<Stream> {
    let phase: DialPhase = "resolve";
    try {
      let [connection] = openConnections(id);
      if (connection === undefined) {
        const addresses = await resolveAddresses(deps.addressesOf(id), id, deps.resolve, signal);
        phase = "dial";
        connection = await node.dial(addresses, { signal });
      }
      phase = "stream";
      return await connection.newStream(protocol, { signal, maxOutboundStreams: maxStreams });
    } catch (error) {
      const peer = peerOf(id);
      const at = deps.now();
      peer.problem = { ...classify(phase, error), at, since: peer.problem?.since ?? at };
      throw error;
    }
  }

  async function open(id: string, peer: Peer): Promise<void> {
    const signal = AbortSignal.any([stopping.signal, AbortSignal.timeout(deadlines.connect)]);
    try {
      const stream = await openStream(id, signal);
      stream.addEventListener("close", () => {
        if (peer.stream === stream) peer.stream = undefined;
      });
      peer.stream = stream;
      peer.problem = undefined;
      peer.failures = 0;
      for (const message of peer.waiting.splice(0)) write(peer, message);
    } catch {
      // openStream has recorded the problem. The protocols tolerate lost messages.
      peer.waiting = [];
      peer.retryAt = deps.now() + Math.min(backoffMs[0] * 2 ** peer.failures++, backoffMs[1]);
    } finally {
      peer.opening = undefined;
    }
  }

  function write(peer: Peer, message: Uint8Array): void {
    const { stream } = peer;
    // Drops messages for a peer that does not read, because late messages would mislead it.
    if (stream === undefined || stream.status !== "open" || stream.writableNeedsDrain) return;
    stream.send(frame(message));
  }

  async function onStream(stream: Stream, connection: Connection): Promise<void> {
    const from = connection.remotePeer.toString();
    const readFrames = createFrameReader(limits.messageBytes, (message) => deps.onMessage(from, message));
    try {
      for await (const chunk of stream) {
        if (!readFrames(chunk.subarray())) throw new Error("message too long");
      }
      await stream.close({ signal: AbortSignal.timeout(deadlines.stop) });
    } catch (error) {
      stream.abort(error instanceof Error ? error : new Error(String(error)));
    }
  }

  async function answerLinks(stream: Stream): Promise<void> {
    stream.send(frame(deps.links()));
    await stream.close({ signal: AbortSignal.timeout(deadlines.stop) });
  }

  await node.handle(protocol, onStream, { maxInboundStreams: maxStreams, maxOutboundStreams: maxStreams });
  await node.handle(linksProtocol, answerLinks, { maxInboundStreams: maxStreams, maxOutboundStreams: maxStreams });
  const onPipe = (stream: Stream, { remotePeer }: Connection): void =>
    deps.onPipe(remotePeer.toString(), streamDuplex(stream));
  await node.handle(pipeProtocol, onPipe, pipeLimits);
  const { pubsub } = node.services;
  pubsub.topicValidators.set(topic, (from, { data }) => {
    if (!deps.acceptsBroadcast(data)) return TopicValidatorResult.Reject;
    deps.onMessage(from.toString(), data);
    return TopicValidatorResult.Accept;
  });
  pubsub.subscribe(topic);
  node.addEventListener("connection:open", ({ detail }) => {
    if (!deps.isInboundOnly(detail.remotePeer.toString())) return;
    // After a change of the peer's public address, nothing else ends the earlier connection.
    for (const other of node.getConnections(detail.remotePeer)) {
      if (other.id !== detail.id) other.abort(new Error("the peer has connected again"));
    }
    peerOf(detail.remotePeer.toString()).retryAt = 0;
  });
  node.addEventListener("peer:connect", ({ detail }) => connected.add(detail.toString()));
  node.addEventListener("peer:disconnect", ({ detail }) => {
    connected.delete(detail.toString());
    if (!stopping.signal.aborted) deps.onDisconnect(detail.toString());
  });

  return {
    send: (id, message) => {
      if (stopping.signal.aborted || !deps.admitted(id)) return;
      const peer = peerOf(id);
      if (peer.stream?.status === "open") {
        write(peer, message);
        return;
      }
      if (deps.now() < peer.retryAt) return;
      if (peer.waiting.length < maxWaiting) peer.waiting.push(Uint8Array.from(message));
      peer.opening ??= open(id, peer);
    },
    broadcast: (message) => {
      pubsub.publish(topic, message).catch((error: unknown) => {
        // The replica also pushes and pulls, so nothing is lost.
        if (!stopping.signal.aborted) node.logger.forComponent("k8sd:mesh").error("cannot broadcast - %e", error);
      });
    },
    connected: (id) => connected.has(id),
    problem: (id) => peers.get(id)?.problem,
    diagnose: async (id, signal) => {
      const peer = peerOf(id);
      try {
        const stream = await openStream(id, AbortSignal.any([signal, stopping.signal]));
        await stream.close({ signal });
        peer.problem = undefined;
        peer.retryAt = 0;
      } catch {
        // openStream has recorded the problem.
      }
      return peer.problem;
    },
    askLinks: async (id, signal) => {
      const [connection] = openConnections(id);
      if (connection === undefined) return undefined;
      const deadline = AbortSignal.any([signal, stopping.signal]);
      try {
        return await readMessage(await connection.newStream(linksProtocol, { signal: deadline }), deadline);
      } catch {
        return undefined;
      }
    },
    dialedAddress: (id) =>
      openConnections(id)
        .find(({ direction }) => direction === "outbound")
        ?.remoteAddr.getComponents()[0]?.value,
    openPipe: async (id, signal) => {
      const [connection] = openConnections(id);
      if (connection === undefined) throw new Error("the node is not connected");
      return streamDuplex(await connection.newStream(pipeProtocol, { signal, ...pipeLimits }));
    },
    reset: (id) => {
      const peer = peerOf(id);
      peer.stream = undefined;
      peer.retryAt = 0;
      for (const connection of node.getConnections(peerIdFromString(id)))
        connection.abort(new Error("peer does not answer"));
    },
    recheck: async () => {
      for (const id of peers.keys()) if (!deps.admitted(id)) peers.delete(id);
      const strangers = node.getConnections().filter(({ remotePeer }) => denied(remotePeer));
      const signal = AbortSignal.timeout(deadlines.stop);
      await Promise.all(
        strangers.map((connection) =>
          connection.close({ signal }).catch((error: unknown) => connection.abort(error as Error)),
        ),
      );
    },
    get port() {
      const [address] = node.getMultiaddrs();
      return Number(address?.toString().match(/\/tcp\/(\d+)/)?.[1] ?? 0);
    },
    stop: async () => {
      stopping.abort(new Error("the mesh stops"));
      await node.stop();
    },
  };
}

/** Reads one message and closes the stream. */
async function readMessage(stream: Stream, signal: AbortSignal): Promise<Uint8Array | undefined> {
  const messages: Uint8Array[] = [];
  const readFrames = createFrameReader(limits.messageBytes, (message) => messages.push(message));
  const onAbort = (): void => stream.abort(new Error("no answer in time"));
  signal.addEventListener("abort", onAbort, { once: true });
  try {
    for await (const chunk of stream) if (!readFrames(chunk.subarray()) || messages.length > 0) break;
    await stream.close({ signal });
    return messages[0];
  } finally {
    signal.removeEventListener("abort", onAbort);
  }
}
