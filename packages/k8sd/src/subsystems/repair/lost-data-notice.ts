import { dirname } from "node:path";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { datastoreKind } from "../../core/components/datastore-kind.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Journal } from "../../core/node-db/journal.ts";
import type { StoredPlan } from "../../core/operations/stored-plan.ts";
import { snapshotsIn } from "../backup/list.ts";
import { localKeyPath } from "../backup/local-key.ts";
import { type SaveInput, saveSnapshotOperation } from "../backup/save-plan.ts";
import type { DataDamage } from "./find-data-damage.ts";

type Node = Pick<LocalNode, "clusterId" | "spec">;

/** Says what is lost, and how to get it back. */
export async function lostDataNotice(
  node: Node,
  damage: DataDamage,
  journal: Pick<Journal, "newest">,
): Promise<Notice> {
  const isExternal = datastoreKind(node.spec.datastore) === "external";
  const snapshot = await describeSnapshot(node, journal);
  const ways = [
    ...(damage.isAbsent && !isExternal ? ["mount its disk"] : []),
    ...(isExternal ? ["restore it from its own backup"] : []),
    `${isExternal ? "run 'k8s leave --force' and " : ""}restore ${snapshot}`,
    ...(damage.accept === undefined ? [] : [`continue without these writes with '${damage.accept}'`]),
  ];
  return {
    reason: damage.isAbsent ? "DataMissing" : "DataDamaged",
    message: `${damage.what}. kube-apiserver stays stopped, so that no Pod is deleted. To get the cluster's data back, ${ways.join(", or ")}`,
    rootCause: true,
  };
}

/** The schedule is lost with the datastore, so the journal tells where snapshots went. */
async function describeSnapshot({ clusterId, spec }: Node, journal: Pick<Journal, "newest">): Promise<string> {
  const plan = journal.newest([saveSnapshotOperation.kind])?.plan;
  const last = plan === undefined ? undefined : ((JSON.parse(plan) as StoredPlan).input as SaveInput);
  const directories = [...new Set([spec.paths.snapshots, last?.directory ?? spec.paths.snapshots])];
  // A directory may be on the broken disk.
  const found = await Promise.all(directories.map((directory) => snapshotsIn(directory).catch(() => [])));
  const [newest] = found
    .flat()
    .flatMap(({ path, header }) =>
      header?.cluster.id === clusterId ? [{ path, at: header.createdAt, key: header.key.id }] : [],
    )
    .sort((a, b) => b.at - a.at);
  const command = (file: string): string => `'k8s snapshot restore ${file} --key-file KEY'`;
  if (last?.store && last.createdAt > (newest?.at ?? 0)) {
    return `the newest snapshot, ${last.name} in the S3 store, with 'k8s snapshot fetch' and ${command("FILE")}`;
  }
  if (newest === undefined) return `a snapshot with ${command("FILE")} (there is none in ${directories.join(" or ")})`;
  // The file names the ID of its key.
  const hasKey = (await readTextOrEmpty(localKeyPath(dirname(newest.path)))).includes(newest.key);
  const restore = hasKey ? `'k8s snapshot restore ${newest.path}'` : command(newest.path);
  return `the newest snapshot, of ${new Date(newest.at).toISOString()}, with ${restore}`;
}
