import type { NodeDb } from "../../../core/node-db/node-db.ts";

/** A token of `k8s add-node`, which a machine exchanges for a join token. */
export interface Invitation {
  readonly hash: string;
  readonly clusterId: string;
  /** Fingerprint of the certificate of k8sd's API, with which the token ends. Absent in records of earlier releases. */
  readonly certificate?: string;
  /** Where this node accepts the token. */
  readonly port: number;
  /** False for a token that only one node can use. */
  readonly reusable: boolean;
  readonly workersOnly?: true;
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
    list: () => list.all().map(({ value }) => fromStored(JSON.parse(value) as Stored)),
    write: (invitation) => void write.run(invitation.hash, JSON.stringify(toStored(invitation))),
    remove: (hash) => void remove.run(hash),
  };
}

/**
 * After a rollback, a release without tokens for workers would admit control planes with one. It deletes tokens of other
 * clusters, so the cluster's ID is stored under another name.
 */
type Stored = Omit<Invitation, "workersOnly"> & { readonly workersOf?: string };

function toStored({ workersOnly, ...invitation }: Invitation): Stored {
  return workersOnly ? { ...invitation, clusterId: "", workersOf: invitation.clusterId } : invitation;
}

function fromStored({ workersOf, ...stored }: Stored): Invitation {
  return workersOf === undefined ? stored : { ...stored, clusterId: workersOf, workersOnly: true };
}
