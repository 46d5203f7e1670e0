import { readFile } from "node:fs/promises";
import { k8sdTargetsOf, type Targets } from "../ledger/member-addresses.ts";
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
  const targets = controlPlaneTargets(self, members);
  return targets.addresses.length === 0 ? undefined : connectToControlPlane(targets, self, deps);
}

/** Where this node looks for other control planes: in the roster, which follows their moves, and where they were at its join. */
export function controlPlaneTargets(
  { spec, via, nodeId }: LocalNode,
  members: readonly KnownMember[],
): Required<Targets> {
  const known = k8sdTargetsOf(members.filter(({ id, role }) => id !== nodeId && role === "control-plane"));
  const addresses = [...new Set([...known.addresses, ...(via?.addresses ?? [])])].filter(
    (address) => address !== spec.k8sdAddress,
  );
  // A control plane refuses calls at a public address that it has given up.
  const fallbacks = (known.addresses.length > 0 ? known : via)?.fallbacks ?? [];
  return { addresses, fallbacks: fallbacks.filter((address) => !addresses.includes(address)) };
}

/** Returns a client for the first of these control planes that answers. */
export async function connectToControlPlane(
  targets: Targets,
  { spec, via }: LocalNode,
  { nodeKey, clusterCert }: ControlPlaneClientDeps,
): Promise<PeerClient> {
  return createPeerClient({
    ...targets,
    fingerprint: via?.fingerprint ?? fingerprint(await readFile(clusterCert, "utf8")),
    identity: nodeKey.certificate(spec.name),
    retryForMs,
  });
}
