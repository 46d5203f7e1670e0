import { mkdir, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { ensureDirectory } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import type { NodeSpec } from "../../../core/components/component.ts";
import { etcdData, loopbackOnlyEtcd } from "../../../core/components/etcd.ts";
import { restoreEtcd, revisionLeap } from "../../../core/datastore/etcd/restore.ts";
import { dropDatabase, newDatabaseProblems } from "../../../core/datastore/external/postgres.ts";
import type { Host } from "../../../core/host/host.ts";
import { nodeDirectories, ownNames } from "../../../core/host/node-directories.ts";
import { conflictsError } from "../../../core/host/preflight.ts";
import { removeTree } from "../../../core/host/remove-tree.ts";
import { allowNewDatastore, forbidNewDatastore } from "../../../core/node/allow-new-datastore.ts";
import { etcdSpec, ownPeerUrl } from "../../../core/node/datastore-spec.ts";
import { runComponent } from "../../../core/node/run-component.ts";
import { dataIn } from "./back-up-replaced-data.ts";
import { removeDatabaseUrl, writeDatabaseUrl } from "./database-url.ts";
import { dataOf, engineOf, onPort, scratchOf, targetOf } from "./engines.ts";
import { type MigrateInput, movesIn } from "./plan.ts";

/**
 * Distance to the revision of an external etcd: more than its other clients write during the migration, and few enough
 * that a later migration back can raise the revision by writes.
 */
const externalRevisionLeap = 250_000;

/**
 * Starts an empty datastore on its own port. Its revision is far above the source's, and earlier revisions count as
 * compacted.
 * @param url of the target database
 */
export async function startTarget(
  input: MigrateInput,
  { sourceRevision, url }: { readonly sourceRevision: number; readonly url: string | undefined },
  host: Host,
  signal: AbortSignal,
): Promise<void> {
  const { services } = host;
  const spec = onPort(input.after.spec, input.ports.target);
  const revision = sourceRevision + (movesIn(input) ? externalRevisionLeap : revisionLeap);
  for (const { path, mode } of engineOf(spec).render(spec).directories) await ensureDirectory(path, mode);
  if (url !== undefined) await writeDatabaseUrl(host.paths, url);
  if (spec.datastore.engine === "etcd") {
    const token = `${input.clusterId}-${revision}-${input.ports.target}`;
    await makeEtcdData(spec, { revision, token }, host, signal);
  }
  const component = targetOf(input, revision);
  await runComponent(component, spec, services, signal);
}

/** Creates the data by running and restoring an empty etcd, because only a restore can change the revision. */
export async function makeEtcdData(
  spec: NodeSpec,
  { revision, token }: { readonly revision: number; readonly token: string },
  host: Host,
  signal: AbortSignal,
): Promise<void> {
  const { paths, services } = host;
  const scratch = scratchOf(paths);
  await rm(scratch, { recursive: true, force: true });
  await mkdir(scratch, { mode: 0o700 });
  const empty = join(scratch, "empty");
  const component = loopbackOnlyEtcd(empty);
  const datastore = etcdSpec(spec);
  const founding: NodeSpec = {
    ...spec,
    datastore: { ...datastore, initialCluster: { ...datastore.initialCluster, state: "new" } },
  };
  await allowNewDatastore(paths);
  try {
    await runComponent(component, founding, services, signal);
  } finally {
    await forbidNewDatastore(paths);
  }
  await services.stop(component.name, signal);
  await restoreEtcd(host.run, {
    bin: paths.bin,
    from: join(empty, "member", "snap", "db"),
    to: etcdData(paths),
    name: spec.name,
    peerUrl: ownPeerUrl(spec, datastore),
    clusterToken: token,
    bump: revision,
    signal,
  });
  await rm(scratch, { recursive: true, force: true });
}

/** Removes the new datastore and its data on this node. */
export async function removeTarget(input: MigrateInput, host: Host, signal: AbortSignal): Promise<void> {
  await host.services.remove(targetOf(input).name, signal);
  await removeData(input.after.spec, host);
}

/** Removes the data on this node, without the backups of a restore. Data in a database belongs to its owner. */
export async function removeData({ datastore }: NodeSpec, { paths }: Pick<Host, "paths">): Promise<void> {
  const { engine } = datastore;
  if (engine === "external") return;
  if (engine === "postgres") return removeDatabaseUrl(paths);
  const data = dataOf(paths, engine);
  // Users may keep snapshots or volumes beside SQLite's files.
  const own = engine === "etcd" ? undefined : await ownNames(nodeDirectories(paths).datastore);
  for (const name of await dataIn(data)) if (own?.includes(name) !== false) await removeTree(join(data, name));
  await rmdir(data).catch(() => {
    // The directory has backups, or is a disk of its own.
  });
  if (engine !== "etcd") return;
  await rm(scratchOf(paths), { recursive: true, force: true });
  await rmdir(paths.etcd).catch(() => {
    // The directory has backups of a recovery.
  });
}

/** An unreachable database must not block the cluster. The next migration to it reports the remaining data. */
export async function clearDatabase(url: string, signal: AbortSignal, log: Logger): Promise<void> {
  await dropDatabase(url, signal).catch((error: unknown) => {
    log.warn({ err: error }, "Cannot delete the schema k8s_datastore from the database");
  });
}

/** Rejects a target that already has data. */
export async function refuseData(
  { datastore }: NodeSpec,
  url: string | undefined,
  { paths }: Pick<Host, "paths">,
  signal: AbortSignal,
): Promise<void> {
  const { engine } = datastore;
  if (url !== undefined) {
    const problems = await newDatabaseProblems(url, signal);
    if (problems.length > 0) throw conflictsError("migrate the datastore", problems);
  }
  if (engine !== "sqlite" && engine !== "etcd") return;
  const path = dataOf(paths, engine);
  // k8s-datastore over a database leaves an empty directory.
  if ((await dataIn(path)).length > 0) {
    throw new AppError("conflict", `cannot migrate the datastore: ${path} already exists`, {
      remedy: `Move ${path} to another place.`,
    });
  }
}
