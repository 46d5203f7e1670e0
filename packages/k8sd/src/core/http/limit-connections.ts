import type { Server, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { normalizeAddress } from "@k8sd/lib/address.ts";
import { peerKeyOf } from "../pki/peer-key.ts";

export interface ConnectionLimits {
  /** From one address, or with one member's key. */
  readonly perClient: number;
  /** From all addresses together that are not those of members. */
  readonly strangers: number;
}

/** Recognizes the nodes of the cluster, whose connections other clients cannot displace. */
export interface Members {
  readonly hasAddress: (address: string) => boolean;
  readonly hasKey: (fingerprint: string) => boolean;
}

/** The connections of each client by their `address port`, the oldest first. */
type Clients = Map<string, Map<string, Socket>>;

/** Enough for a hundred nodes that join from behind one address, and for all nodes of a large cluster. */
const defaults: ConnectionLimits = { perClient: 256, strangers: 1024 };

const addressOf = (socket: Socket): string => normalizeAddress(socket.remoteAddress ?? "");
const idOf = (socket: Socket): string => `${addressOf(socket)} ${socket.remotePort}`;

/**
 * Limits the connections of a server. At a limit, the client with the most connections loses its oldest one, so that a client that
 * holds connections open cannot keep others out.
 */
export function limitConnections(server: Pick<Server, "on">, members: Members | undefined, limits = defaults): void {
  const nodes: Clients = new Map();
  const strangers: Clients = new Map();

  function closeOldest(sockets: Map<string, Socket>): void {
    const [oldest] = sockets;
    if (oldest === undefined) return;
    // Its event "close" comes later.
    sockets.delete(oldest[0]);
    oldest[1].destroy();
  }

  function count(clients: Clients, client: string, socket: Socket): void {
    const id = idOf(socket);
    const own = clients.get(client) ?? new Map<string, Socket>();
    clients.set(client, own.set(id, socket));
    socket.once("close", () => {
      if (own.get(id) === socket) own.delete(id);
      if (own.size === 0 && clients.get(client) === own) clients.delete(client);
    });
    if (own.size > limits.perClient) closeOldest(own);
  }

  server.on("connection", (socket: Socket) => {
    const address = addressOf(socket);
    count(members?.hasAddress(address) ? nodes : strangers, address, socket);
    const all = [...strangers.values()];
    if (all.reduce((sum, { size }) => sum + size, 0) <= limits.strangers) return;
    closeOldest(all.reduce((most, each) => (each.size > most.size ? each : most)));
  });

  if (members === undefined) return;
  // Masqueraded Pods have their node's address, but not its key.
  server.on("secureConnection", (socket: TLSSocket) => {
    const key = peerKeyOf(socket);
    if (key === undefined || !members.hasKey(key)) return;
    for (const clients of [nodes, strangers]) clients.get(addressOf(socket))?.delete(idOf(socket));
    count(nodes, key, socket);
  });
}
