import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { cp, mkdir, readdir, readFile, readlink, rm, symlink, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { execa } from "execa";

export const scripts = resolve(import.meta.dirname, "../../archive");
/** False where the kernel does not let a test have mounts of its own. */
export const canMount = spawnSync("unshare", ["--map-root-user", "--mount", "true"]).status === 0;
/** Directory of one test, with the machine in `root`. A long name would exceed the limit for paths of sockets. */
export const base = join(tmpdir(), `k8s-install-${randomUUID().slice(0, 8)}`);
export const root = join(base, "root");
let server: Server;

export const daemon = {
  /** Requests that it refuses because it is starting. */
  refusals: 0,
};

/**
 * A machine in a directory, with a systemd that only records its commands. The daemon of the release "broken" never answers.
 * That of "broken-newer" also changes the database, so that no other release can read it.
 */
export async function createMachine(): Promise<void> {
  for (const directory of ["run/systemd/system", "etc/systemd/system", "usr/local/bin", "opt"]) {
    await mkdir(join(root, directory), { recursive: true });
  }
  await writeFile(join(base, "status"), "Error: The node is not part of a Kubernetes cluster.\n");
  await program("tools/id", 'if [ "$*" = -u ]; then echo 0; else echo root; fi');
  await program("tools/ip", "");
  await program("tools/iptables", "");
  await program("tools/journalctl", "echo the reason in the log");
  const state = join(root, "var/snap/k8s/common/var/lib/k8sd/state");
  const database = join(state, "node.db");
  await program(
    "tools/systemctl",
    `echo "$*" >>${base}/systemctl
case $1 in
  is-active) [ -e ${root}/etc/systemd/system/$3.service ] ;;
  is-enabled) false ;;
  daemon-reload) [ -d ${root}/run/systemd/system ] ;;
  show) cat ${base}/restarts ;;
  try-restart) [ "$(readlink ${root}/snap/k8s/current)" != unready ] ;;
  reset-failed) echo 0 >${base}/restarts ;;
  restart)
    release=$(readlink ${root}/snap/k8s/current)
    [ $release != broken-newer ] || echo newer >${database}
    case $release$(cat ${database}) in broken* | *newer) echo 5 >${base}/restarts ;; esac ;;
esac`,
  );
  await mkdir(state, { recursive: true });
  await writeFile(database, "older\n");
  daemon.refusals = 0;
  server = createServer(async (_request, answer) => {
    // The mounts of a test's own namespace hide these files from this process.
    const [used, schema] = await Promise.all(
      [current(), readFile(database, "utf8")].map((read) => read.catch(() => "")),
    );
    const broken = used?.startsWith("broken") || schema === "newer\n";
    answer.writeHead(broken || daemon.refusals-- > 0 ? 503 : 200).end();
  }).listen(join(state, "control.socket"));
}

export async function removeMachine(): Promise<void> {
  server.close();
  await rm(base, { recursive: true, force: true });
}

export const current = () => readlink(join(root, "snap/k8s/current"));

export async function program(path: string, script: string): Promise<void> {
  await mkdir(dirname(join(base, path)), { recursive: true });
  await writeFile(join(base, path), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

export const unit = (name: string, command: string) =>
  writeFile(join(root, "etc/systemd/system", name), `[Service]\nExecStart=${command}\n`);

/** An unpacked archive. */
export async function release(revision: string): Promise<string> {
  const folder = join(base, revision);
  await program(
    `${revision}/bin/k8s`,
    `echo "k8s $*" >>${base}/k8s
case $* in
  local-node-status) [ -e ${base}/member ] || { cat ${base}/status >&2; exit 1; } ;;
  status*) [ ${revision} != unready ] && [ ! -e ${base}/stopped ] || { echo "The error was: kubelet is stopped" >&2; exit 1; } ;;
  leave) [ ! -e ${base}/refusal ] || { cat ${base}/refusal >&2; exit 1; } ;;
esac`,
  );
  await program(`${revision}/bin/k8sd`, "echo This machine can be a node.");
  for (const name of ["containerd", "runc"]) await program(`${revision}/bin/${name}`, "echo 1.0");
  await symlink(process.execPath, join(folder, "bin/node"));
  for (const hook of ["install", "post-refresh", "remove"]) {
    await program(`${revision}/hooks/${hook}`, `mkdir -p $SNAP_COMMON/args; touch $SNAP_COMMON/args/k8sd`);
  }
  await mkdir(join(folder, "images"));
  await writeFile(join(folder, "images/pause.tar"), revision);
  await mkdir(join(folder, "systemd"));
  await writeFile(join(folder, "systemd/k8sd.service"), `# ${revision}\n`);
  for (const script of await readdir(scripts))
    if (script.endsWith(".sh")) await cp(join(scripts, script), join(folder, script));
  const { stdout } = await execa("sh", ["-c", "find . -type f | xargs sha256sum"], { cwd: folder });
  await writeFile(join(folder, "SHA256SUMS"), `${stdout}\n`);
  const { stdout: machine } = await execa("uname", ["-m"]);
  await writeFile(join(folder, "release"), `version=1.0.0\nrevision=${revision}\nmachine=${machine}\n`);
  return folder;
}

/** Installs a release in the layout of k8sd 0.1, with real directories in /snap and /var/snap. */
export async function installInSnapDirectories(revision: string): Promise<void> {
  const folder = await release(revision);
  await mkdir(join(root, "snap/k8s"), { recursive: true });
  await cp(folder, join(root, "snap/k8s", revision), { recursive: true, verbatimSymlinks: true });
  await symlink(revision, join(root, "snap/k8s/current"));
  await put("var/snap/k8s/common/args/k8sd", "etc/systemd/system/k8sd.service");
}

/** Creates files below the root, each with its path as its content. */
export async function put(...paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), path);
  }
}

export function run(script: string, ...argv: string[]) {
  const env = { DPKG_ROOT: root, PATH: `${join(base, "tools")}:${process.env.PATH}` };
  return execa(script, argv, { env, reject: false, input: "" });
}

export async function files(): Promise<readonly string[]> {
  return (await readdir(root, { recursive: true })).toSorted();
}
