import { createHash } from "node:crypto";
import type { Authority } from "@k8sd/k8sd/core/mesh/signed-heads.ts";
import type { Head, NodeId } from "@k8sd/k8sd/core/mesh/types.ts";

interface Signer {
  readonly id: NodeId;
  readonly controlPlane: boolean;
}

/** Uses hashes instead of signatures, which is a hundred times faster. @param acceptAll accepts every signature */
export function simulatedAuthority(self: Signer, nodes: ReadonlyMap<NodeId, Signer>, acceptAll: boolean): Authority {
  const signatureOf = (author: NodeId, head: Head, root: Uint8Array): Uint8Array =>
    createHash("sha256").update(`${author} ${head.epoch} ${head.revision}`).update(root).digest().subarray(0, 16);
  return {
    sign: ({ epoch, revision }, root) =>
      self.controlPlane
        ? { epoch, revision, root, author: self.id, signature: signatureOf(self.id, { epoch, revision }, root) }
        : undefined,
    verify: (head) =>
      acceptAll ||
      (nodes.get(head.author)?.controlPlane === true &&
        Buffer.compare(head.signature, signatureOf(head.author, head, head.root)) === 0),
  };
}
