import { type KeyObject, sign, verify } from "node:crypto";
import type { SignedHead } from "./messages.ts";
import type { Head, NodeId } from "./types.ts";

/** Signs and verifies ledger heads. A node can get its copy from any peer, so it must check that a control plane made it. */
export interface Authority {
  /** Returns undefined on a worker. */
  sign(head: Head, root: Uint8Array): SignedHead | undefined;
  /** Returns true if a current control plane signed this head. */
  verify(head: SignedHead): boolean;
}

export interface AuthorityOptions {
  readonly self: NodeId;
  readonly clusterId: string;
}

export interface AuthorityDeps {
  /** This node's private key: P-256 or Ed25519. */
  readonly key: KeyObject;
  /** Returns the public key of a current control plane, or undefined for other nodes. */
  authorKey(id: NodeId): KeyObject | undefined;
}

export function createAuthority(options: AuthorityOptions, deps: AuthorityDeps): Authority {
  // Binds the signature to this purpose and this cluster.
  const prefix = `k8sd ledger head 1\n${options.clusterId}\n`;
  const signed = (head: Head, root: Uint8Array): Buffer =>
    Buffer.concat([Buffer.from(`${prefix}${head.epoch} ${head.revision}\n`), root]);
  return {
    sign: ({ epoch, revision }, root) => {
      if (deps.authorKey(options.self) === undefined) return undefined;
      const signature = sign(hashFor(deps.key), signed({ epoch, revision }, root), deps.key);
      return { epoch, revision, root, author: options.self, signature };
    },
    verify: (head) => {
      const key = deps.authorKey(head.author);
      return key !== undefined && verify(hashFor(key), signed(head, head.root), key, head.signature);
    },
  };
}

function hashFor(key: KeyObject): string | undefined {
  return key.asymmetricKeyType === "ed25519" ? undefined : "sha256";
}
