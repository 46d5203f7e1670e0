import type { Duplex } from "node:stream";
import type { Problem } from "./reachability.ts";

/** Sends messages between authenticated peers. */
export interface Transport {
  /** Never waits. Messages to a peer that is unreachable or too slow are dropped. */
  send(peerId: string, message: Uint8Array): void;
  /** Sends a message to all peers over several hops. Each hop verifies it. */
  broadcast(message: Uint8Array): void;
  connected(peerId: string): boolean;
  /** The problem of the last connection attempt; undefined if it succeeded. */
  problem(peerId: string): Problem | undefined;
  /** Tries to connect and returns the problem, if there is one. */
  diagnose(peerId: string, signal: AbortSignal): Promise<Problem | undefined>;
  /** Asks a connected peer for its links. Undefined without an answer, such as from earlier versions. */
  askLinks(peerId: string, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** The IP address at which this node has connected to a peer; undefined without such a connection. */
  dialedAddress(peerId: string): string | undefined;
  /** Opens a stream of bytes to a connected peer. */
  openPipe(peerId: string, signal: AbortSignal): Promise<Duplex>;
  /** Closes all connections to a peer. The next message opens a new one. */
  reset(peerId: string): void;
  /** Closes connections to peers that are no longer admitted. */
  recheck(): Promise<void>;
  readonly port: number;
  stop(): Promise<void>;
}

export interface TransportDeps {
  admitted(peerId: string): boolean;
  /** `host:port`, most likely address first. */
  addressesOf(peerId: string): readonly string[];
  onMessage(peerId: string, message: Uint8Array): void;
  /** Returns true if a broadcast should be forwarded and delivered. */
  acceptsBroadcast(message: Uint8Array): boolean;
  onDisconnect(peerId: string): void;
  /** True for a peer that this node never dials. Its new connection replaces the earlier ones. */
  isInboundOnly(peerId: string): boolean;
  /** Takes a stream that a peer has opened with `openPipe`. */
  onPipe(peerId: string, pipe: Duplex): void;
  /** The answer to a peer that asks for the links of this node. */
  links(): Uint8Array;
}
