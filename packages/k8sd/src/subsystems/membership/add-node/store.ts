import type { NodeDb } from "../../../core/node-db/node-db.ts";

/** A token of `k8s add-node`, which a machine exchanges for a join token. */
export interface Invitation {
  readonly hash: string;
  readonly clusterId: string;
  /** Where this node accepts the token. */
  readonly port: number;
  /** False for a token that only one node can use. */
  readonly reusable: boolean;
  readonly expiresAt: number;
  /** The node that uses a token for one node, and the ID of the join token that it got. */
  readonly guest?: { readonly name: string; readonly role: "control-plane" | "worker"; readonly joinToken: string };
}

export interface InvitationStore {
  list(): readonly Invitation[];
  write(invitation: Invitation): void;
  remove(hash: string): void;
}

export function createInvitationStore(db: NodeDb): InvitationStore {
  const list = db.prepare<[], { value: string }>("SELECT value FROM invitation");
  const write = db.prepare("INSERT OR REPLACE INTO invitation (hash, value) VALUES (?, ?)");
  const remove = db.prepare("DELETE FROM invitation WHERE hash = ?");
  return {
    // Written below.
    list: () => list.all().map(({ value }) => JSON.parse(value) as Invitation),
    write: (invitation) => void write.run(invitation.hash, JSON.stringify(invitation)),
    remove: (hash) => void remove.run(hash),
  };
}
