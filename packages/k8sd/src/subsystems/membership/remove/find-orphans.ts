import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { isOurs } from "../../../core/components/node-labels.ts";
import { nodeReadiness } from "../../../core/kube/node-readiness.ts";
import type { Node } from "../../../core/kube/resources.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";
import { peerUrl } from "../../../core/node/datastore-spec.ts";

/** An etcd member or a Kubernetes Node without a member in the ledger. */
export interface Orphan {
  readonly kind: "etcd-member" | "node";
  /** etcd's member ID or the Node's UID, which change when an object is made again under its name. */
  readonly id: string;
  readonly name: string;
  /** Set when the ledger records the removal of its member, so that no operation can be about to claim it. */
  readonly isCertain?: true;
}

/** A Node without a member that stays. */
export interface Spared {
  readonly name: string;
  /** foreign: not created by k8sd. alive: its kubelet reports. */
  readonly reason: "foreign" | "alive";
}

export interface ClusterView {
  readonly members: readonly Pick<MemberRecord, "name" | "role" | "state" | "addresses" | "changedAt">[];
  /** Undefined when the datastore is not a managed etcd. */
  readonly etcd?: { readonly peerPort: number; readonly members: readonly ListedMember[]; readonly self: bigint };
  readonly nodes?: readonly Node[];
}

/** Compares etcd's members and Kubernetes' Nodes with the ledger. */
export function findOrphans(view: ClusterView): {
  readonly orphans: readonly Orphan[];
  readonly spared: readonly Spared[];
} {
  const present = view.members.filter(({ state }) => state !== "removed");
  const names = new Set(present.map(({ name }) => name));
  const unowned = (view.nodes ?? []).flatMap((node) => {
    const { name, uid } = node.metadata ?? {};
    return name === undefined || uid === undefined || names.has(name) ? [] : [{ name, uid, node }];
  });
  const spares = unowned.flatMap(({ name, node }): Spared[] => {
    if (!isOurs(node.metadata?.labels ?? {})) return [{ name, reason: "foreign" }];
    return nodeReadiness(name, node).ok && !isOfRemovedMember(node, view) ? [{ name, reason: "alive" }] : [];
  });
  const spared = new Set(spares.map(({ name }) => name));
  const nodes = unowned.flatMap(({ name, uid, node }): Orphan[] =>
    spared.has(name)
      ? []
      : [{ kind: "node", id: uid, name, ...(isOfRemovedMember(node, view) && { isCertain: true }) }],
  );
  return { orphans: [...etcdOrphans(view, present), ...nodes], spared: spares };
}

/**
 * A control plane owns the etcd member at its address. While its address changes, the ledger and etcd disagree, and it
 * owns the etcd member with its name.
 */
function etcdOrphans({ etcd }: ClusterView, present: ClusterView["members"]): readonly Orphan[] {
  if (etcd === undefined) return [];
  const owned = new Set<bigint>([etcd.self]);
  for (const { role, name, addresses } of present) {
    if (role !== "control-plane") continue;
    const urls = addresses.map((address) => peerUrl(address, etcd.peerPort));
    const at = etcd.members.filter(({ peerUrls }) => peerUrls.some((url) => urls.includes(url)));
    const own = at.length > 0 ? at : etcd.members.filter((member) => member.name === name);
    for (const { id } of own) owned.add(id);
  }
  return etcd.members
    .filter(({ id }) => !owned.has(id))
    .map(({ id, name, peerUrls }) => ({
      kind: "etcd-member",
      id: id.toString(16),
      name: name === "" ? peerUrls.join(", ") : name,
    }));
}

/** kube-apiserver refuses the kubelet of a removed member, so its Node's status is old, as after a restore. */
function isOfRemovedMember({ metadata }: Node, { members }: ClusterView): boolean {
  const createdAt = Date.parse(metadata?.creationTimestamp ?? "");
  return members.some(
    ({ name, state, changedAt }) => name === metadata?.name && state === "removed" && createdAt < changedAt,
  );
}

export interface Sighting {
  readonly orphan: Orphan;
  /** Milliseconds since the Unix epoch. */
  readonly since: number;
  readonly rounds: number;
}

export type Sightings = ReadonlyMap<string, Sighting>;

/** Operations that change the ledger and etcd or Kubernetes have finished by then, or try again. */
const minimumAgeMs = 30_000;
const minimumRounds = 3;

/** Counts another round. An object that was not an orphan in the previous round starts again. */
export function countSightings(before: Sightings, orphans: readonly Orphan[], at: number): Sightings {
  return new Map(
    orphans.map((orphan): [string, Sighting] => {
      const key = `${orphan.kind}/${orphan.id}`;
      const { since = at, rounds = 0 } = before.get(key) ?? {};
      return [key, { orphan, since, rounds: rounds + 1 }];
    }),
  );
}

export function dueOrphans(sightings: Sightings, at: number): readonly Orphan[] {
  return [...sightings.values()].flatMap(({ orphan, since, rounds }) =>
    orphan.isCertain || (rounds >= minimumRounds && at - since >= minimumAgeMs) ? [orphan] : [],
  );
}
