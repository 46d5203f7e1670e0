import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import type { HostPort } from "@k8sd/lib/address.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";

export interface KubeletListener extends HostPort {
  /** Open connections continue. */
  close(): void;
}

const openMs = 10_000;
/** As many as the mesh carries to one node. */
const maxConnections = 256;

/** Listens on a free port until the signal, and passes each connection on unchanged. TLS still ends at the kubelet. */
export async function listenForKubelet(
  host: string,
  open: (signal: AbortSignal) => Promise<Duplex>,
  signal: AbortSignal,
): Promise<KubeletListener> {
  const server = createServer({ allowHalfOpen: true, noDelay: true, keepAlive: true }, (socket) => {
    const end = (): void => void socket.destroy();
    socket.on("error", end);
    open(withDeadline(signal, openMs)).then((pipe) => pipeline(socket, pipe, socket, end), end);
  });
  server.maxConnections = maxConnections;
  await once(server.listen({ host, port: 0, signal }), "listening", { signal });
  return { host, port: (server.address() as AddressInfo).port, close: () => void server.close() };
}
