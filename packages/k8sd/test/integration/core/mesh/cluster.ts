import { generateKeyPairSync, type KeyObject, randomUUID } from "node:crypto";
import type { Duplex } from "node:stream";
import type { PeerCache } from "../../../../src/core/mesh/address-book.ts";
import type { DetectorOptions } from "../../../../src/core/mesh/detector-options.ts";
import { meshIdentity } from "../../../../src/core/mesh/identity.ts";
import { createMesh, type Mesh, type MeshMember } from "../../../../src/core/mesh/mesh.ts";
import type { ReplicaStore } from "../../../../src/core/mesh/replica.ts";
import type { MeshCertificate } from "../../../../src/core/mesh/tls-encrypter.ts";
import { createNodeKey } from "../../../../src/core/node/key.ts";
import { memoryPeers, memoryStore } from "./memory-stores.ts";

export interface TestNode {
  readonly id: string;
  readonly key: KeyObject;
  readonly store: ReplicaStore;
  readonly peers: PeerCache;
  mesh: Mesh;
  member: MeshMember;
}

export const clusterId = "a-cluster";

export function newKey(curve: "P-256" | "ed25519"): KeyObject {
  return curve === "ed25519"
    ? generateKeyPairSync("ed25519").privateKey
    : generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
}

/** Starts the mesh of a node on a free loopback port. @param options.like restarts this node, with its key and its data */
export async function startNode(options: {
  author: boolean;
  like?: TestNode;
  port?: number;
  certificate?: (key: KeyObject) => MeshCertificate;
  detector?: Partial<DetectorOptions>;
  onPipe?: (pipe: Duplex) => void;
}): Promise<TestNode> {
  const id = options.like?.id ?? randomUUID();
  const key = options.like?.key ?? newKey("P-256");
  const store = options.like?.store ?? memoryStore();
  const peers = options.like?.peers ?? memoryPeers();
  const mesh = createMesh(
    // A longer leave deadline than the daemon's, for busy machines.
    {
      self: id,
      clusterId,
      hosts: ["127.0.0.1"],
      port: options.port ?? 0,
      detector: { leaveDeadlineMs: 15_000, ...options.detector },
    },
    {
      nodeKey: key,
      certificate: options.certificate?.(key) ?? createNodeKey(key).meshCertificate(),
      store,
      peers,
      ...(options.onPipe && { onPipe: options.onPipe }),
    },
  );
  const member = { id, peerId: meshIdentity(key).peerId, author: options.author };
  await mesh.start();
  return { id, key, store, peers, mesh, member: { ...member, addresses: [`127.0.0.1:${mesh.port}`] } };
}

export async function startCluster(
  count: number,
  detector: Partial<DetectorOptions> = {},
): Promise<TestNode[] & AsyncDisposable> {
  const nodes = await Promise.all(
    Array.from({ length: count }, (_, index) => startNode({ author: index === 0, detector })),
  );
  introduce(nodes);
  return Object.assign(nodes, {
    [Symbol.asyncDispose]: async () => {
      await Promise.all(nodes.map(({ mesh }) => mesh.stop()));
    },
  });
}

export function introduce(nodes: readonly TestNode[]): void {
  const members = nodes.map(({ member }) => member);
  for (const { mesh } of nodes) mesh.setMembers(members);
}

/** Returns the state of `subject` as `observer` sees it. */
export function stateOf(observer: TestNode, subject: TestNode): string {
  return observer.mesh.view().get(subject.id)?.state ?? "missing";
}
