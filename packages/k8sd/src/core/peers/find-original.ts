import { AppError } from "@k8sd/lib/app-error.ts";
import { parseIp } from "@k8sd/lib/ip.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { sleep, withDeadline } from "@k8sd/lib/wait.ts";
import { usableAddresses } from "../config/choose-node-address.ts";
import type { Host } from "../host/host.ts";
import type { Original } from "../node/context.ts";
import type { NodeKey } from "../node/key.ts";
import type { Self } from "../node/record.ts";
import { fingerprint } from "../pki/fingerprint.ts";
import { createPeerClient } from "./client.ts";

export interface FindOriginalDeps {
  readonly host: Pick<Host, "interfaces" | "paths">;
  readonly nodeKey: Pick<NodeKey, "certificate">;
}

/** For a network that is still coming up. */
const networkMs = 15_000;
const intervalMs = 500;
const answerMs = 8_000;
/** The route may come a moment after the address. */
const retryForMs = 3_000;

/**
 * Finds out whether this machine is a copy of another one that runs: it does not have the node's address, and a k8sd
 * with this node's key answers there. Without an answer, it is the node itself, with a new address or on new hardware.
 */
export async function findOriginal(
  self: Self | undefined,
  deps: FindOriginalDeps,
  signal: AbortSignal,
): Promise<Original | undefined> {
  // A worker behind NAT gets its address from k8sd, and could not ask its original.
  if (self === undefined || self.node.spec.behindNat) return undefined;
  const { name, addresses, k8sdAddress } = self.node.spec;
  const [own = ""] = addresses;
  const family = parseIp(own)?.family;
  const until = performance.now() + networkMs;
  for (;;) {
    const interfaces = deps.host.interfaces();
    if (interfaces.some(({ addresses }) => addresses.some(({ address }) => address === own))) return undefined;
    // Link-local addresses and bridges of containers are there before the network is.
    const isUp = usableAddresses(interfaces).some((usable) => usable.family === family);
    // In the end also without one, for a machine that has only a tunnel.
    if (isUp || performance.now() > until)
      return (await answers(self, deps, signal)) ? { name, address: k8sdAddress } : undefined;
    // When k8sd is told to stop, the next start looks again.
    const stopped = await sleep(intervalMs, signal).then(
      () => false,
      () => true,
    );
    if (stopped) return undefined;
  }
}

async function answers(self: Self, { host, nodeKey }: FindOriginalDeps, signal: AbortSignal): Promise<boolean> {
  const { name, role, k8sdAddress } = self.node.spec;
  const { clusterCert, serverCert } = host.paths;
  const isWorker = role === "worker";
  // Only this node has its server certificate. Control planes share theirs.
  const certificate = await readTextIfThere(isWorker ? serverCert : clusterCert);
  // An interrupted leave has deleted it, or a power cut has emptied it.
  if (!certificate) return false;
  const client = createPeerClient({
    addresses: [k8sdAddress],
    fingerprint: fingerprint(certificate),
    identity: nodeKey.certificate(name),
    retryForMs,
  });
  const deadline = withDeadline(signal, answerMs);
  try {
    if (isWorker) await client.ask("meshStatus", undefined, deadline);
    else return (await client.ask("clusterEpoch", undefined, deadline)).id === self.id;
    return true;
  } catch (error) {
    // An error that k8sd answers with comes from the owner of the certificate.
    return (
      isWorker &&
      error instanceof AppError &&
      error.kind !== "unavailable" &&
      error.kind !== "unauthorized" &&
      error.kind !== "timeout"
    );
  }
}
