import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer } from "node:tls";

import { chainsTo } from "../../../../../src/core/pki/verify.ts";
import { readCertificates } from "../../../../../src/core/pki/x509.ts";

export interface Credentials {
  readonly cert: string;
  readonly key: string;
  /** The CAs of the other side. */
  readonly ca: string;
}

/** True when the server trusts the client, and the client the server. Faster than a connection. */
export function trustEachOther(server: Credentials, client: Credentials): boolean {
  return trusts(server, client) && trusts(client, server);
}

function trusts({ ca }: Credentials, { cert }: Credentials): boolean {
  const [leaf, ...intermediates] = readCertificates(cert, "crt");
  return chainsTo(leaf, intermediates, readCertificates(ca, "ca"), new Date());
}

/** Connects both with TLS. */
export async function accept(server: Credentials, client: Credentials): Promise<boolean> {
  const listener = createServer({ ...server, requestCert: true, rejectUnauthorized: true }, (socket) => {
    socket.on("error", () => undefined);
    socket.end("accepted");
  });
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  // Only the chain is checked, because a worker's certificate has no loopback address.
  const socket = connect({ ...client, host: "127.0.0.1", port, checkServerIdentity: () => undefined });
  try {
    const [answer] = await once(socket, "data");
    return String(answer) === "accepted";
  } catch {
    return false;
  } finally {
    socket.destroy();
    listener.close();
  }
}
