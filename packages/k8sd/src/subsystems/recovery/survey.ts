import { join } from "node:path";
import type { DatastoreCopy, RecoveryMember, RecoveryPlan } from "@k8sd/api-types";
import type { Answer } from "../../core/peers/control-planes.ts";

export interface Survey {
  readonly self: DatastoreCopy;
  /** `ip:port` of this node's k8sd. */
  readonly address: string;
  readonly others: readonly Answer[];
  readonly backups: string;
}

type Refusal = NonNullable<RecoveryPlan["refusal"]>;
type Log = NonNullable<DatastoreCopy["log"]>;
type Lineage = DatastoreCopy["cluster"];

/** Raft's rule for electing a leader: the newer term, then the longer log. */
export function isAhead(a: Log, b: Log): boolean {
  return a.term === b.term ? a.index > b.index : a.term > b.term;
}

/**
 * True when `b` yields to `a`. The higher epoch wins. Two halves may have been recovered separately with the same
 * epoch: then the one with the longer log wins, and after that the lower ID.
 */
export function comesAfter(a: Lineage, b: Lineage): boolean {
  if (a.id !== b.id) return false;
  if (a.epoch !== b.epoch) return a.epoch > b.epoch;
  if (a.recovery === undefined || b.recovery === undefined || a.recovery.id === b.recovery.id) return false;
  if (isAhead(a.recovery, b.recovery)) return true;
  return !isAhead(b.recovery, a.recovery) && a.recovery.id < b.recovery.id;
}

/** Backup directory for the data that a new epoch replaces. */
export function backupDirectory(backups: string, epoch: number, by: string): string {
  return join(backups, `before-epoch-${epoch}-of-${by}`);
}

/** Describes a recovery on this node and the reasons against it. */
export function planRecovery({ self, address, others, backups }: Survey): RecoveryPlan {
  const refusal = refusalOf(self, others);
  const to = Math.max(self.cluster.epoch, ...others.map(({ copy }) => copy?.cluster.epoch ?? 0)) + 1;
  return {
    keeps: self.name,
    epoch: { from: self.cluster.epoch, to },
    members: [
      { name: self.name, address, self: true, ...(self.log === undefined ? {} : { log: self.log }) },
      ...others.map(({ name, address, copy, problem }): RecoveryMember => {
        const log = copy?.loss === undefined ? copy?.log : undefined;
        const why = problem ?? copy?.loss ?? (log === undefined ? "it has no copy" : undefined);
        return {
          name,
          address,
          self: false,
          ...(log === undefined ? {} : { log }),
          ...(why === undefined ? {} : { problem: why }),
        };
      }),
    ],
    rejoin: others.map(({ name }) => name),
    backup: backupDirectory(backups, to, self.name),
    ...(refusal === undefined ? {} : { refusal }),
  };
}

function refusalOf(self: DatastoreCopy, others: readonly Answer[]): Refusal | undefined {
  const never = (message: string, remedy: string): Refusal => ({ message, remedy, forceable: false });
  const unless = (message: string, remedy: string): Refusal => ({ message, remedy, forceable: true });
  if (self.engine !== "etcd") {
    return self.engine === "sqlite"
      ? never(
          "cannot recover: the cluster's only copy of its data is in sqlite on this node, so there is no quorum",
          "Look at the log of k8s-datastore.",
        )
      : never("cannot recover: the datastore is not managed by this cluster", "Recover the external datastore itself.");
  }
  if (self.quorum) {
    return never("cannot recover: the cluster has a quorum", "Remove lost nodes with 'k8s remove-node'.");
  }
  const answered = others.flatMap(({ copy }) =>
    copy === undefined || copy.cluster.id !== self.cluster.id ? [] : [copy],
  );
  const later = answered.find(
    (copy) => comesAfter(copy.cluster, self.cluster) || (copy.quorum && !comesAfter(self.cluster, copy.cluster)),
  );
  if (later !== undefined) {
    return never(
      `cannot recover: ${later.name} is in a working cluster with epoch ${later.cluster.epoch}`,
      wayBack(self, later),
    );
  }
  const own = self.log;
  const elsewhere = "Run 'k8s recover' on a control plane with a copy, or restore a snapshot.";
  if (own === undefined) return never("cannot recover: this node has no copy of the cluster's data", elsewhere);
  if (self.loss !== undefined) return unless(`cannot recover: ${self.loss}`, `${elsewhere} --force tries this data.`);
  const same = answered.filter(
    (copy) => copy.log !== undefined && copy.loss === undefined && !comesAfter(self.cluster, copy.cluster),
  );
  const ahead = same.find(({ log }) => log !== undefined && isAhead(log, own));
  if (ahead !== undefined) {
    return unless(
      `cannot recover: ${ahead.name} has newer data than this node (entry ${ahead.log?.index}, here ${own.index}), which would be lost`,
      `Run 'k8s recover' on ${ahead.name}, or add --force to lose the newer data.`,
    );
  }
  const needed = Math.floor((others.length + 1) / 2) + 1;
  const holders = [self.name, ...same.map(({ name }) => name)];
  if (holders.length >= needed) {
    return unless(
      `cannot recover: ${holders.join(", ")} have the data, and ${needed} of ${others.length + 1} are enough for a quorum`,
      "Start etcd on them, or see its log there. Add --force if that is not possible.",
    );
  }
  return undefined;
}

/** How a node whose etcd has no quorum returns to a cluster that works without it. */
function wayBack(self: DatastoreCopy, working: DatastoreCopy): string {
  if (self.rejoining) return "This node is joining it again; 'k8s operations' shows the progress.";
  if (self.loss !== undefined || comesAfter(working.cluster, self.cluster)) {
    return "This node copies the data from there by itself, or 'k8s status' says why it cannot.";
  }
  return `Only this node's etcd does not work, and 'k8s status' says why. If you cannot repair it, run 'k8s remove-node ${self.name}' on ${working.name} and join this node again.`;
}
