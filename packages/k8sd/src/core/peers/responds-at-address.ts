import { connect } from "node:tls";
import { type HostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { probePort } from "../host/probe-port.ts";
import type { MemberRecord } from "../ledger/records.ts";
import { peerKeyOf } from "../pki/peer-key.ts";
import { meshPort } from "./mesh-members.ts";

/** A firewall or a missing machine gives no response at all. */
const deadlineMs = 4_000;

/**
 * True unless a worker's k8sd is evidently not at its recorded address: another key responds there, or nothing listens. The mesh port
 * counts too, because a firewall may close a worker's API port.
 */
export async function respondsAtAddress(
  { k8sdAddress, publicKeyFingerprint }: Pick<MemberRecord, "k8sdAddress" | "publicKeyFingerprint">,
  signal: AbortSignal,
): Promise<boolean> {
  const target = splitHostPort(k8sdAddress);
  if (target === undefined) return false;
  const [{ isOpen, key }, mesh] = await Promise.all([
    readServerKey(target, signal),
    probePort({ host: target.host, port: meshPort(k8sdAddress) }, signal, deadlineMs),
  ]);
  signal.throwIfAborted();
  return key === undefined ? isOpen || mesh === "open" : key === publicKeyFingerprint;
}

async function readServerKey(
  target: HostPort,
  signal: AbortSignal,
): Promise<{ readonly isOpen: boolean; readonly key?: string }> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const end = (): void => resolve(undefined);
  const deadline = setTimeout(end, deadlineMs);
  signal.addEventListener("abort", end);
  let isOpen = false;
  // The key identifies the server, not an authority.
  const socket = connect({ ...target, rejectUnauthorized: false });
  socket.once("connect", () => {
    isOpen = true;
  });
  socket.once("secureConnect", () => resolve(peerKeyOf(socket)));
  socket.on("error", end).once("close", end);
  const key = await promise;
  clearTimeout(deadline);
  signal.removeEventListener("abort", end);
  socket.destroy();
  return key === undefined ? { isOpen } : { isOpen, key };
}
