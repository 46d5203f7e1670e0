import type { Command } from "commander";
import { openSession, requireRoot } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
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
  return command.action(async (options: Options) => {
    requireRoot(deps);
    const { readCeph } = await import("../input/ceph-files.ts");
    const { conf, keyring } = await findFiles(options, deps);
    const ceph = readCeph(conf, keyring);
    const { namespace, check } = options;
    const { follow } = await openSession(command, deps, options, { operation: true });
    const result = await follow("connectCeph", {
      ...ceph,
      namespace,
      check,
      "rbd-pool": options.rbdPool,
      "rbd-pool-auto-create": options.rbdPoolAutoCreate,
      "fs-name": options.fsName,
    }).catch(failing("Cannot connect the cluster to Ceph."));
    for (const warning of result.warnings) deps.printError(`${warning}\n`);
    const classes = result["storage-classes"];
    const what = `StorageClass${classes.length === 1 ? "" : "es"} ${classes.join(" and ")}`;
    deps.print(`Created the ${what} for ${ceph.fsid} (client.${ceph.user}).\n`);
    for (const driver of result["missing-drivers"]) {
      deps.printError(
        `The driver ${driver} is not installed, so its claims stay pending. Install ceph-csi in namespace ${namespace}.\n`,
      );
    }
  });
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
