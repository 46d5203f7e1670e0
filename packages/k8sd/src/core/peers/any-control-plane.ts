import { readFile } from "node:fs/promises";
import type { NodeKey } from "../node/key.ts";
import type { LocalNode } from "../node/record.ts";
import { fingerprint } from "../pki/fingerprint.ts";
import { createPeerClient, type PeerClient } from "./client.ts";
import type { KnownMember } from "./roster.ts";

export interface ControlPlaneClientDeps {
  readonly nodeKey: NodeKey;
  /** Path of the certificate that all control planes use, and no other node. */
  readonly clusterCert: string;
}

export interface AnyControlPlaneDeps extends ControlPlaneClientDeps {
  readonly members: readonly KnownMember[];
}

/** Short, because callers retry themselves. */
const retryForMs = 2_000;

/** Returns a client for the other known control planes; undefined when there are none. */
export async function connectToAnyControlPlane(
  self: LocalNode,
  { members, ...deps }: AnyControlPlaneDeps,
): Promise<PeerClient | undefined> {
  const { spec, via, nodeId } = self;
  const known = members.filter(({ id, role }) => id !== nodeId && role === "control-plane");
  const addresses = [...new Set([...known.map(({ k8sdAddress }) => k8sdAddress), ...(via?.addresses ?? [])])].filter(
    (address) => address !== spec.k8sdAddress,
  );
  return addresses.length === 0 ? undefined : connectToControlPlane(addresses, self, deps);
}

/** Returns a client for the first of these control planes that answers. */
export async function connectToControlPlane(
  addresses: readonly string[],
  { spec, via }: LocalNode,
  { nodeKey, clusterCert }: ControlPlaneClientDeps,
): Promise<PeerClient> {
  return createPeerClient({
    addresses,
    fingerprint: via?.fingerprint ?? fingerprint(await readFile(clusterCert, "utf8")),
    identity: nodeKey.certificate(spec.name),
    retryForMs,
  });
}
