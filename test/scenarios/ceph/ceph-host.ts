import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { obtainPackages } from "../../../packaging/upstream/obtain-packages.ts";
import { kubectl } from "../../expect-node.ts";
import { describe, succeeded } from "../../hosts/exec.ts";
import type { Host } from "../../hosts/types.ts";
import { type Staged, type StageOptions, stagedForTests } from "../../stage.ts";

/** Ceph with the libraries that a machine with Python and systemd may lack. */
const wish = {
  suites: ["bookworm"],
  minimum: "16.2~",
  packages: [
    ...["ceph-base", "ceph-common", "ceph-fuse", "ceph-mds", "ceph-mgr", "ceph-mgr-modules-core", "ceph-mon"],
    ...["ceph-osd", "libaio1", "libboost-context1.74.0", "libboost-iostreams1.74.0", "libboost-program-options1.74.0"],
    ...["libboost-python1.74.0", "libboost-thread1.74.0", "libcephfs2", "libdaxctl1", "libfmt9", "libfuse2"],
    ...["libibverbs1", "libleveldb1d", "liblua5.3-0", "libndctl6", "libnl-3-200", "libnl-route-3-200", "libpmem1"],
    ...["libpython3.11", "librados2", "libradosstriper1", "librbd1", "librdmacm1", "libsnappy1v5", "libyaml-0-2"],
    ...["python3-bcrypt", "python3-ceph-argparse", "python3-ceph-common", "python3-cephfs", "python3-dateutil"],
    ...["python3-distutils", "python3-prettytable", "python3-rados", "python3-rbd", "python3-wcwidth", "python3-yaml"],
  ],
};

/** As a system with merged /usr has them. Units would take precedence over those of the machine's own systemd. */
const merge = `for each in bin sbin lib; do [ ! -d $each ] || { mkdir -p usr/$each; cp -a $each/. usr/$each/; rm -r $each; }; done
rm -rf usr/lib/systemd usr/share/doc usr/share/man`;

/** For hosts that have Ceph's programs. */
export async function stagedWithCeph(options: Pick<StageOptions, "images"> = {}): Promise<Staged> {
  const root = await obtainPackages("ceph", wish, async ({ debian, directory }) => {
    const { version } = await debian.unpack(wish, directory);
    await execa("sh", ["-ec", merge], { cwd: directory });
    return version;
  });
  const staged = await stagedForTests(options);
  return { ...staged, usrLayers: [join(root, "usr"), ...staged.usrLayers] };
}

/** Runs a command that waits for Ceph's daemons, which start slowly on a busy machine. */
export async function runCeph(host: Host, file: string, ...argv: string[]): Promise<string> {
  const result = await host.tryRun([file, ...argv], { timeoutMs: 400_000 });
  return succeeded(describe(file, argv), result).stdout;
}

/** Starts a Ceph cluster with one daemon of each kind, or only its monitor, which takes a few seconds. */
export async function startCeph(host: Host, daemons: "all" | "monitor" = "all"): Promise<void> {
  const script = await readFile(join(import.meta.dirname, "start-ceph.sh"), "utf8");
  await runCeph(host, "sh", "-c", script, "start-ceph", host.address, daemons);
}

/** What Ceph's drivers learn from the objects in Kubernetes. */
export interface DriverSettings {
  readonly monitors: readonly string[];
  readonly user: string;
  readonly key: string;
  readonly conf: string;
  readonly pool: string;
  readonly imageFeatures: string;
  readonly fsName: string;
}

interface Stored {
  readonly data: Readonly<Record<string, string>>;
  readonly parameters: Readonly<Record<string, string>>;
}

/** Reads the settings of both drivers. */
export async function readDriverSettings(host: Host): Promise<DriverSettings> {
  const fsName = await kubectl(host, "get", "storageclass", "cephfs", "-o", "jsonpath={.parameters.fsName}");
  return { ...(await readRbdSettings(host)), fsName };
}

export async function readRbdSettings(host: Host): Promise<Omit<DriverSettings, "fsName">> {
  const read = async (...names: string[]) => JSON.parse(await kubectl(host, "get", ...names, "-o", "json")) as Stored;
  const { parameters: rbd } = await read("storageclass", "ceph-rbd");
  const namespace = rbd["csi.storage.k8s.io/node-stage-secret-namespace"] ?? "";
  const secret = await read("secret", rbd["csi.storage.k8s.io/node-stage-secret-name"] ?? "", "-n", namespace);
  const decoded = (name: string) => Buffer.from(secret.data[name] ?? "", "base64").toString();
  const { data: clusters } = await read("configmap", "ceph-csi-config", "-n", namespace);
  const { data: files } = await read("configmap", "ceph-config", "-n", namespace);
  const list = JSON.parse(clusters["config.json"] ?? "") as { clusterID: string; monitors: string[] }[];
  return {
    monitors: list.find(({ clusterID }) => clusterID === rbd.clusterID)?.monitors ?? [],
    user: decoded("userID"),
    key: decoded("userKey"),
    conf: files["ceph.conf"] ?? "",
    pool: rbd.pool ?? "",
    imageFeatures: rbd.imageFeatures ?? "",
  };
}

/**
 * Creates a volume as the driver for CephFS does, and mounts it on each host with ceph-fuse, as the driver does with the mounter
 * "fuse".
 * @returns its path in the file system
 */
export async function mountVolume(name: string, directory: string, settings: DriverSettings, hosts: readonly Host[]) {
  const { monitors, user, key, conf, fsName } = settings;
  const identity = ["-m", monitors.join(","), "-c", "/etc/ceph-csi/ceph.conf", "-n", `client.${user}`];
  const all = [...identity, "--keyfile=/etc/ceph-csi/key"];
  for (const host of hosts) {
    await host.writeFile("/etc/ceph-csi/ceph.conf", conf);
    await host.writeFile("/etc/ceph-csi/key", key, 0o600);
  }
  const [first] = hosts;
  if (first === undefined) throw new Error("there is no host to mount the volume on");
  const fs = async (...argv: string[]) => (await runCeph(first, "ceph", ...all, "fs", ...argv)).trim();
  await fs("subvolume", "create", fsName, name, `${2 ** 30}`, "--group_name", "csi", "--mode", "777");
  const path = await fs("subvolume", "getpath", fsName, name, "csi");
  for (const host of hosts) {
    await host.run("mkdir", "-p", directory);
    const options = ["-r", path, "-o", "nonempty", `--client_mds_namespace=${fsName}`];
    await runCeph(host, "ceph-fuse", directory, ...all, ...options);
  }
  return path;
}
