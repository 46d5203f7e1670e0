import type { Server, Socket } from "node:net";
import { normalizeAddress } from "@k8sd/lib/address.ts";

export interface ConnectionLimits {
  /** From one address. */
  readonly perClient: number;
  /** From all addresses together that are not those of members. */
  readonly strangers: number;
}

/** Enough for a hundred nodes that join from behind one address, and for all nodes of a large cluster. */
const defaults: ConnectionLimits = { perClient: 256, strangers: 1024 };

/**
 * Limits the connections of a server. At a limit, the client with the most connections loses its oldest one, so that a client that
 * holds connections open cannot keep others out.
 */
export function limitConnections(
  server: Pick<Server, "on">,
  isMember: (address: string) => boolean,
  limits = defaults,
): void {
  /** The oldest connection of each client first. */
  const members = new Map<string, Set<Socket>>();
  const strangers = new Map<string, Set<Socket>>();

  function closeOldest(sockets: Set<Socket>): void {
    const [oldest] = sockets;
    if (oldest === undefined) return;
    // Its event "close" comes later.
    sockets.delete(oldest);
    oldest.destroy();
  }

  server.on("connection", (socket: Socket) => {
    const address = normalizeAddress(socket.remoteAddress ?? "");
    const clients = isMember(address) ? members : strangers;
    const own = clients.get(address) ?? new Set();
    clients.set(address, own.add(socket));
    socket.once("close", () => {
      own.delete(socket);
      if (own.size === 0 && clients.get(address) === own) clients.delete(address);
    });
    if (own.size > limits.perClient) closeOldest(own);
    const all = [...strangers.values()];
    if (all.reduce((sum, { size }) => sum + size, 0) <= limits.strangers) return;
    closeOldest(all.reduce((most, each) => (each.size > most.size ? each : most)));
  });
}
