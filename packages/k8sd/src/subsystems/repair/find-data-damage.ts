import { join } from "node:path";
import { lostStoreIn } from "@k8sd/datastore/mvcc/lost-store.ts";
import { findStoreDamage, logRecordOf, storeFile } from "@k8sd/datastore/sqlite/store-files.ts";
import { namesIn, sizeIfThere } from "@k8sd/lib/read-file.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import { etcdData } from "../../core/components/etcd.ts";
import { readArgs } from "../../core/host/services/read-args.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import { crashLogLines, findDataCrash } from "../recovery/find-data-loss.ts";

/** Why a datastore does not have the cluster's data. */
export interface DataDamage {
  /** A sentence with the path. */
  readonly what: string;
  /** True when a disk that is not mounted would look like this. */
  readonly isAbsent: boolean;
  /** The command with which the datastore continues without its latest writes. */
  readonly accept?: string;
}

type Logs = Pick<ServiceManager, "logs">;

/** Finds the reason why the node's datastore does not start, if it is in its data. */
export async function findDataDamage(
  spec: NodeSpec,
  services: Logs,
  signal: AbortSignal,
): Promise<DataDamage | undefined> {
  const { engine } = spec.datastore;
  if (engine === "external") return undefined;
  const inFiles = await findFileDamage(spec);
  if (inFiles !== undefined) return inFiles;
  if (engine === "etcd") {
    // etcd rebuilds a lost database from its WAL when it can, so only its log tells.
    const crash = findDataCrash(await services.logs("etcd", crashLogLines, signal));
    if (crash === undefined) return undefined;
    return { what: `etcd's data in ${await dataLocation(spec)} is damaged (${crash})`, isAbsent: false };
  }
  const what = lostStoreIn((await services.logs("k8s-datastore", 10, signal)).findLast(isOwnLine) ?? "");
  return what === undefined ? undefined : { what, isAbsent: false };
}

/** The log of a snap also has the lines of systemd about the unit. */
const isOwnLine = (line: string): boolean => line.trim() !== "" && !/\.service\b/.test(line);

/** Looks only at the names, sizes and headers of the files. */
export async function findFileDamage(spec: NodeSpec): Promise<DataDamage | undefined> {
  const { engine } = spec.datastore;
  if (engine === "etcd") return findEtcdDamage(spec);
  if (engine !== "sqlite") return undefined;
  const file = storeFile(await dataLocation(spec));
  const damage = findStoreDamage(file);
  if (damage === undefined) return undefined;
  const what = `${damage.path} is ${damage.state}`;
  if (damage.path === file) return { what, isAbsent: damage.state === "missing" };
  return { what: `${what}, which had the latest writes`, isAbsent: false, accept: `rm ${logRecordOf(file)}` };
}

async function findEtcdDamage(spec: NodeSpec): Promise<DataDamage | undefined> {
  const data = await dataLocation(spec);
  const wal = (await pathArgument(spec, "etcd", "--wal-dir")) ?? join(data, "member/wal");
  const segments = (await namesIn(wal)).filter((name) => name.endsWith(".wal")).map((name) => join(wal, name));
  if (segments.length === 0) return { what: `the WAL of etcd in ${wal} is missing`, isAbsent: true };
  for (const path of segments)
    if ((await sizeIfThere(path)) === 0) return { what: `${path} is empty`, isAbsent: false };
  return undefined;
}

/** The directory or the servers with the cluster's data. */
export async function dataLocation(spec: NodeSpec): Promise<string> {
  const { datastore, paths } = spec;
  switch (datastore.engine) {
    case "sqlite":
      return (await pathArgument(spec, "k8s-datastore", "--data-dir")) ?? paths.datastore;
    case "etcd":
      return (await pathArgument(spec, "etcd", "--data-dir")) ?? etcdData(paths);
    case "postgres":
      return datastore.server;
    case "external":
      return datastore.endpoints.join(",");
  }
}

/** Reads the argument file, because a person may have moved the data. */
async function pathArgument({ paths }: NodeSpec, service: string, flag: string): Promise<string | undefined> {
  return (await readArgs(paths, service)).get(flag);
}
