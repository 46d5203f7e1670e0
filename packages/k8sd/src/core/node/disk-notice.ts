import { diskShortage, readDiskSpace } from "@k8sd/lib/disk-space.ts";
import type { NodeSpec } from "../components/component.ts";
import type { Notice } from "./notices.ts";

/** Reports the full disks among those of the directories, or else the nearly full ones. */
export async function diskNotice(directories: readonly string[], read = readDiskSpace): Promise<Notice | undefined> {
  // Components create their directories when they first start.
  const found = (await Promise.all(directories.map((path) => read(path).catch(() => [])))).flat();
  const disks = found.filter(({ device }, index) => found.findIndex((other) => other.device === device) === index);
  const shortages = disks.flatMap((disk) => diskShortage(disk) ?? []);
  if (shortages.length === 0) return undefined;
  const full = shortages.filter(({ isFull }) => isFull);
  const message = (full.length > 0 ? full : shortages).map((each) => each.message).join("; ");
  if (full.length > 0) return { reason: "DiskFull", message, rootCause: true };
  return { reason: "NearlyFull", message, harmless: true };
}

/** The directory of the datastore's files, if this node has them. */
export function datastoreDirectories({ role, datastore, paths }: NodeSpec): readonly string[] {
  if (role === "worker") return [];
  if (datastore.engine === "etcd") return [paths.etcd];
  return datastore.engine === "sqlite" ? [paths.datastore] : [];
}
