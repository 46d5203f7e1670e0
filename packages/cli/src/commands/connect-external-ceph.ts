import type { Command } from "commander";
import type { Ceph, CephPlaces } from "../ceph/ceph.ts";
import { requireRoot } from "../session/daemon-session.ts";
import { CliError, messageOf } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options {
  readonly cephConf?: string;
  readonly keyring?: string;
  readonly rbdPool?: string;
  readonly rbdPoolAutoCreate?: boolean;
  readonly fsName?: string;
  readonly namespace: string;
  readonly check: boolean;
  readonly timeout: number;
}

/** Of MicroCeph, and of Ceph's own packages. */
const directories = ["var/snap/microceph/current/conf", "etc/ceph"];
const keyrings = ["ceph.client.admin.keyring", "ceph.keyring", "keyring"];
const drivers = ["rbd.csi.ceph.com", "cephfs.csi.ceph.com"];

export function connectExternalCephCommand(deps: CliDeps): Command {
  const command = subcommand("connect-external-ceph", "Create StorageClasses for an existing Ceph cluster", deps)
    .option("--ceph-conf <path>", "Ceph's configuration, defaults to that of MicroCeph or /etc/ceph/ceph.conf")
    .option("--keyring <path>", "keyring of the user for volumes, defaults to the one beside the configuration")
    .option("--rbd-pool <name>", "pool for block devices, defaults to k8s-rbd, which is created if it is missing")
    .option("--rbd-pool-auto-create", "also create a missing pool of another name")
    .option("--no-rbd-pool-auto-create", "create no pool")
    .option("--fs-name <name>", "file system for shared volumes, defaults to the only one, or to cephfs")
    .option("--namespace <name>", "namespace of Ceph's CSI drivers", "ceph-csi")
    .option("--no-check", "do not contact Ceph, for machines that cannot reach it");
  timeoutFlag(command, "1m30s");
  return command.action(async ({ timeout, ...options }: Options) => {
    requireRoot(deps);
    const [{ cephObjects, readCeph }, { openKube }, { deadline }] = await Promise.all([
      import("../ceph/ceph.ts"),
      import("../client/kube.ts"),
      import("../client/client.ts"),
    ]);
    const { conf, keyring } = await findFiles(options, deps);
    const named = readCeph(conf, keyring);
    const signal = deadline(timeout);
    const kube = await openKube(deps.root, signal);
    try {
      const { ceph, places } = await checkCeph(named, options, deps, signal);
      const objects = cephObjects(ceph, { ...places, namespace: options.namespace });
      for (const object of objects) await kube.apply(object);
      const classes = objects.filter(({ kind }) => kind === "StorageClass").map(({ metadata }) => metadata.name);
      const what = `StorageClass${classes.length === 1 ? "" : "es"} ${classes.join(" and ")}`;
      deps.print(`Created the ${what} for ${ceph.fsid} (client.${ceph.user}).\n`);
      for (const driver of drivers) {
        if (await kube.exists(`/apis/storage.k8s.io/v1/csidrivers/${driver}`)) continue;
        deps.printError(
          `The driver ${driver} is not installed, so its claims stay pending. Install ceph-csi in namespace ${options.namespace}.\n`,
        );
      }
    } catch (error) {
      throw new CliError(`Error: Cannot connect the cluster to Ceph: ${messageOf(error)}\n`, { cause: error });
    }
  });
}

/** Asks the Ceph cluster itself, as far as this machine can. */
async function checkCeph(
  ceph: Ceph,
  { check, rbdPool, rbdPoolAutoCreate, fsName }: Omit<Options, "timeout">,
  deps: CliDeps,
  signal: AbortSignal,
): Promise<{ readonly ceph: Ceph; readonly places: CephPlaces }> {
  const [{ createCephCommand, defaultFileSystem, defaultPool, findMonitors, findPlaces }, { findProgram }] =
    await Promise.all([import("../ceph/check-ceph.ts"), import("../terminal/exec-program.ts")]);
  const unchecked = { rbdPool: rbdPool ?? defaultPool, fsName: fsName ?? defaultFileSystem };
  if (!check) return { ceph, places: unchecked };
  const reached = { ...ceph, monitors: await findMonitors(ceph.monitors, signal) };
  const program = findProgram(deps, "ceph") ?? findProgram(deps, "microceph.ceph");
  if (program === undefined) {
    deps.printError(
      "Only the monitors were checked. For the key, the pool and the file system, install ceph-common.\n",
    );
    return { ceph: reached, places: unchecked };
  }
  const places = await findPlaces(
    ceph,
    { rbdPool, rbdPoolAutoCreate, fsName },
    createCephCommand(program, reached, deps.env, signal),
  );
  for (const reason of places.missing) deps.printError(`One StorageClass is missing: ${reason}.\n`);
  return { ceph: reached, places };
}

/** Names every place where it has looked. */
async function findFiles({ cephConf, keyring }: Pick<Options, "cephConf" | "keyring">, deps: CliDeps) {
  const [{ readEditedText }, { dirname, join }] = await Promise.all([
    import("@k8sd/lib/read-file.ts"),
    import("node:path"),
  ]);
  const first = async (what: string, paths: readonly string[]) => {
    for (const path of paths) {
      const text = await readEditedText(path).catch(() => undefined);
      if (text !== undefined) return { path, text };
    }
    throw new CliError(`Error: Cannot read ${what}. Looked for ${paths.join(", ")}.\n`);
  };
  const known = directories.map((directory) => join(deps.root, directory, "ceph.conf"));
  const conf = await first("Ceph's configuration", cephConf === undefined ? known : [cephConf]);
  const beside = keyrings.map((name) => join(dirname(conf.path), name));
  return { conf, keyring: await first("the keyring", keyring === undefined ? beside : [keyring]) };
}
