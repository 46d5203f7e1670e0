import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { annotation, annotationFlag } from "../../../core/config/annotations.ts";
import { drain } from "../../../core/kube/drain.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodes } from "../../../core/kube/resources.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import type { Connections } from "../../../core/node/connections.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import type { StepContext } from "../../../core/operations/plan.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { removeEtcdMember } from "./etcd-quorum.ts";
import { volumesOnNode } from "./volumes-on-node.ts";

export type Leaving = Pick<KnownMember, "id" | "name" | "role" | "addresses" | "removal">;

export interface CleanUpMemberDeps {
  readonly self: () => LocalNode;
  readonly connections: () => Connections;
  readonly members: () => readonly KnownMember[];
  readonly now: () => number;
}

/** Short, because a removal does not depend on the answer. */
const volumesMs = 5_000;

type Context = Pick<StepContext, "signal" | "progress">;

/** Removes everything that belongs to a member, in this order. Each call can be repeated. */
export interface CleanUpMember {
  /** Tells the user which volumes the cluster loses with the node's disk. */
  nameVolumes(member: Pick<Leaving, "name">, context: Pick<StepContext, "signal" | "conclude">): Promise<void>;
  drain(member: Leaving, timeoutMs: number, context: Context): Promise<void>;
  leaveDatastore(member: Leaving, context: Context): Promise<void>;
  deleteNode(member: Leaving, context: Context): Promise<void>;
  /** Must be last: the member's key is no longer trusted, and its name is free. */
  forget(member: Leaving, context: Context): Promise<void>;
}

export function createCleanUpMember({ self, connections, members, now }: CleanUpMemberDeps): CleanUpMember {
  const kube = async (): Promise<KubeClient | undefined> =>
    self().kubernetes ? await connections().kube() : undefined;
  return {
    nameVolumes: async ({ name }, { signal, conclude }) => {
      try {
        const client = await kube();
        const volumes = client === undefined ? [] : await volumesOnNode(client, name, withDeadline(signal, volumesMs));
        if (volumes.length > 0)
          conclude(`the cluster loses these volumes, whose data stays on its disk: ${volumes.join(", ")}`);
      } catch {
        signal.throwIfAborted();
        // A node must be removable while Kubernetes does not answer.
        conclude("Kubernetes does not answer, so volumes on its disk are unknown");
      }
    },
    drain: async ({ name }, timeoutMs, context) => {
      const client = await kube();
      if (client === undefined) return;
      const { signal } = context;
      await drain(client, { name, signal, timeoutMs, progress: (done) => context.progress(done) });
    },
    leaveDatastore: async (member, context) => {
      const { spec } = self();
      if (member.role !== "control-plane" || spec.datastore.engine !== "etcd") return;
      const others = members().flatMap(({ role, state, addresses: [address] }) =>
        role === "control-plane" && state === "active" && address !== undefined ? [address] : [],
      );
      const force = member.removal?.force ?? false;
      await removeEtcdMember({ spec, member, others, force }, await connections().datastore(), context);
    },
    deleteNode: async ({ name, removal }, context) => {
      // With this annotation, the machines' manager deletes the Node.
      if (annotationFlag(self().config, annotation.skipNodeCleanupOnRemove)) return;
      const { signal } = context;
      try {
        await (await kube())?.delete(nodes, { name }, { signal });
      } catch (error) {
        signal.throwIfAborted();
        if (removal?.force !== true || !(error instanceof AppError)) throw error;
        // Continues, because the orphan collector deletes the Node later.
        context.progress({ done: 0, of: 1, note: `its Node stays until Kubernetes answers: ${errorText(error)}` });
      }
    },
    forget: async ({ id }, { signal }) => {
      await createLedger(await connections().datastore()).remove(id, now(), signal);
    },
  };
}
