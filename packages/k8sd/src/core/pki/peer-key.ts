import type { TLSSocket } from "node:tls";
import { keyFingerprint } from "./keys.ts";

/** The fingerprint of the key that the other side proved in the handshake; undefined without a readable one. */
export function peerKeyOf(socket: Pick<TLSSocket, "getPeerX509Certificate">): string | undefined {
  try {
    const certificate = socket.getPeerX509Certificate();
    return certificate && keyFingerprint(certificate.publicKey);
  } catch {
    // The other side chooses the algorithm.
    return undefined;
  }
}
