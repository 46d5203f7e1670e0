import { errorText } from "@k8sd/lib/app-error.ts";
import { annotation, annotationFlag } from "../../../core/config/annotations.ts";
import { nodes } from "../../../core/kube/resources.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { isTaken, withClusterLock } from "../../../core/ledger/lock.ts";
import type { MemberRecord } from "../../../core/ledger/records.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { removeMemberOfEtcd } from "./etcd-quorum.ts";
import {
  type ClusterView,
  countSightings,
  dueOrphans,
  findOrphans,
  type Orphan,
  type Sightings,
  type Spared,
} from "./find-orphans.ts";

export interface OrphansDeps extends Pick<NodeContext, "log" | "now" | "connections"> {
  readonly self: () => LocalNode;
  readonly audit: Pick<Audit, "record">;
}

/** Reads of a healthy cluster take milliseconds. */
const readMs = 5_000;

/** Orphans are left by operations that could not finish; no caller waits for their removal. */
const periodMs = 20_000;

/**
 * Removes etcd members and Kubernetes Nodes that no member in the ledger owns, from one control plane at a time. A node
 * that is not an active member itself removes nothing.
 */
export function removeOrphans(deps: OrphansDeps): Controller {
  let sightings: Sightings = new Map();
  let logged = "";

  async function look(
    signal: AbortSignal,
  ): Promise<{ view: ClusterView; members: readonly MemberRecord[] } | undefined> {
    const { nodeId, spec, kubernetes } = deps.self();
    const datastore = await deps.connections().datastore();
    const ledger = createLedger(datastore);
    // Reads etcd and Kubernetes first: a member that joins meanwhile is in the ledger before it is in either.
    const etcd = spec.datastore.engine === "etcd" ? await etcdOf(spec.datastore.peerPort, signal) : undefined;
    const kube = kubernetes ? await deps.connections().kube() : undefined;
    const seen = await kube?.list(nodes, { signal });
    const [members, config] = await Promise.all([ledger.members(signal), ledger.config(signal)]);
    if (!members.some(({ id, state }) => id === nodeId && state === "active") || config === undefined) return undefined;
    // With this annotation, the machines' manager deletes their Nodes.
    const keepsNodes = annotationFlag(config, annotation.skipNodeCleanupOnRemove);
    return {
      members,
      view: {
        members,
        ...(etcd === undefined ? {} : { etcd }),
        ...(seen === undefined || keepsNodes ? {} : { nodes: seen.items }),
      },
    };
  }

  async function etcdOf(peerPort: number, signal: AbortSignal): Promise<NonNullable<ClusterView["etcd"]>> {
    const datastore = await deps.connections().datastore();
    const call = { signal, timeoutMs: readMs };
    const [{ memberId }, members] = await Promise.all([datastore.status(call), datastore.memberList(call)]);
    return { peerPort, members, self: memberId };
  }

  async function remove(orphan: Orphan, members: readonly MemberRecord[], signal: AbortSignal): Promise<void> {
    const { nodeId, spec } = deps.self();
    if (orphan.kind === "node") {
      await (await deps.connections().kube()).delete(nodes, { name: orphan.name }, { uid: orphan.id, signal });
      return;
    }
    const others = members.flatMap(({ id, role, state, addresses: [address] }) =>
      id !== nodeId && role === "control-plane" && state === "active" && address !== undefined ? [address] : [],
    );
    const member = { id: BigInt(`0x${orphan.id}`) };
    // Without force, so that a removal cannot cost etcd its quorum.
    const removal = { spec, who: member, others, force: false };
    await removeMemberOfEtcd(removal, await deps.connections().datastore(), { signal, progress: () => {} });
  }

  async function removeAll(due: readonly Orphan[], signal: AbortSignal): Promise<void> {
    // The ledger may have the member by now, or another control plane may have removed the orphan.
    const seen = await look(signal);
    const still = seen === undefined ? [] : findOrphans(seen.view).orphans;
    const failed: unknown[] = [];
    for (const orphan of due) {
      if (seen === undefined || !still.some(({ kind, id }) => kind === orphan.kind && id === orphan.id)) continue;
      const outcome = await remove(orphan, seen.members, signal).then(
        () => "ok",
        (error: unknown) => {
          signal.throwIfAborted();
          failed.push(error);
          return errorText(error);
        },
      );
      const { kind, id, name } = orphan;
      deps.log.warn({ kind, id, name, outcome }, "Removed an orphan");
      deps.audit.record({ actor: "k8sd", action: `orphan.remove-${kind}`, outcome, details: { name, id } });
    }
    if (failed.length > 0) throw failed[0];
  }

  /** Logs each new set of Nodes once. */
  function logSpared(spared: readonly Spared[]): void {
    const text = spared.map(({ name, reason }) => `${name} (${reason})`).join(", ");
    if (text !== "" && text !== logged) {
      deps.log.warn({ nodes: text }, "Keeping Nodes that belong to no member");
    }
    logged = text;
  }

  async function collect(signal: AbortSignal): Promise<void> {
    const seen = await look(signal);
    const { orphans, spared } = findOrphans(seen?.view ?? { members: [] });
    logSpared(spared);
    sightings = countSightings(sightings, orphans, deps.now());
    const due = dueOrphans(sightings, deps.now());
    if (due.length === 0) return;
    const lock = { name: "remove-orphans", signal, waitMs: 0 };
    try {
      await withClusterLock(await deps.connections().datastore(), lock, (held) => removeAll(due, held));
    } catch (error) {
      // Another control plane holds the lock and removes them.
      if (!isTaken(error)) throw error;
    }
  }

  return {
    name: "remove-orphans",
    reconcile: async (signal) => {
      await collect(signal);
      return periodMs;
    },
  };
}
