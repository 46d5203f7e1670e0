import type { ChildProcess } from "node:child_process";
import { createWriteStream } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, exec, killGroup, type RunResult, start, succeeded, tryExec } from "../hosts/exec.ts";
import { findTool, type Network } from "../hosts/network.ts";
import type { Host } from "../hosts/types.ts";
import { until } from "../hosts/until.ts";
import type { RootImage } from "./disk-images.ts";

/** A machine with its own Linux kernel. Its methods are those of a test host. */
export interface Machine
  extends Pick<Host, "name" | "address" | "run" | "tryRun" | "writeFile" | "journal">,
    Pick<Host, "boot" | "powerOff" | "cutPower">,
    AsyncDisposable {
  /** The kernel's messages. */
  console(): Promise<string>;
}

export interface MachineOptions {
  readonly name: string;
  readonly network: Network;
  /** The kernel, as a program. */
  readonly kernel: string;
  readonly root: RootImage;
  /** A read-only drive with the staged tree. */
  readonly tree: string;
  /** A /usr with ethtool and its libraries. */
  readonly usr: string;
  /** Default: 3072. */
  readonly megabytes?: number;
}

const clockSourceFile = "/sys/devices/system/clocksource/clocksource0/current_clocksource";
const bootMs = 120_000;
const offMs = 180_000;

/** Boots a machine and waits until it takes commands. */
export async function createMachine(options: MachineOptions): Promise<Machine> {
  const { name, network, kernel, root, tree, usr, megabytes = 3072 } = options;
  const { ipv4, port } = network.reserve(undefined);
  const directory = join(network.dir, name);
  await mkdir(directory, { recursive: true });
  const device = `raw-${port}`;
  await network.run("ip", "link", "add", port, "type", "veth", "peer", "name", device);
  await network.run("ip", "link", "set", port, "master", "br0", "up");
  await network.run("ip", "link", "set", device, "up");
  // The kernel reads whole packets from a raw socket, so nothing may leave their checksums and sizes to a device.
  const { program, env } = findTool("ethtool", usr);
  for (const each of [port, device, "br0"]) {
    const argv = [program, "-K", each, "tx", "off", "gso", "off", "tso", "off", "gro", "off"];
    await exec("ip", ["netns", "exec", network.netns, ...argv], { env });
  }

  const ssh = ["-q", "-i", root.sshKey, "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null"];
  const shared = ["-o", "ConnectTimeout=5", "-o", "ControlMaster=auto", "-o", `ControlPath=${directory}/ssh`];
  const connect = ["netns", "exec", network.netns, "ssh", ...ssh, ...shared, "-o", "ControlPersist=60", `root@${ipv4}`];
  let running: ChildProcess | undefined;
  const isOff = () => running === undefined || running.exitCode !== null || running.signalCode !== null;

  const tryRun: Host["tryRun"] = (argv, { env = {}, ...rest } = {}) => {
    const variables = Object.entries(env).map((pair) => pair.join("="));
    return tryExec("ip", [...connect, ["env", ...variables, ...argv].map(quoted).join(" ")], rest);
  };
  const run = async (...argv: string[]): Promise<RunResult> =>
    succeeded(describe(`${name}: ${argv[0]}`, argv.slice(1)), await tryRun(argv));

  async function boot(): Promise<void> {
    const mac = ["02:4b", ...ipv4.split(".").map((part) => Number(part).toString(16).padStart(2, "0"))].join(":");
    const argv = [
      kernel,
      `mem=${megabytes}M`,
      "ncpus=2",
      "seccomp=on",
      // The TSC, where this computer trusts it. A kernel ignores a name that it does not know.
      `clocksource=${(await readFile(clockSourceFile, "utf8")).trim()}`,
      // Changes go to a file of this machine.
      `ubd0=${directory}/disk,${root.image}`,
      `ubd1r=${tree}`,
      "root=/dev/ubda rw con=null con0=null,fd:1 quiet",
      `vec0:transport=raw,ifname=${device},depth=64,mac=${mac}`,
      `ip=${ipv4}::${network.gateway}:255.255.255.0::vec0:none`,
      `systemd.hostname=${name}`,
    ];
    // All processes of the kernel end with the first one, and that one ends with this process.
    const alone = ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"];
    // The memory is a file in TMPDIR.
    running = start("ip", ["netns", "exec", network.netns, ...alone, ...argv.flatMap((each) => each.split(" "))], {
      env: { TMPDIR: "/dev/shm" },
    });
    running.stdout?.pipe(createWriteStream(join(directory, "console"), { flags: "a" }));
    running.stderr?.resume();
    await until(
      async () => {
        if (isOff()) throw new Error(`${name} went off during its boot\n${await console_()}`);
        return (await tryRun(["true"])).exitCode === 0;
      },
      { what: `${name} to boot`, timeoutMs: bootMs, everyMs: 500 },
    );
  }
  const console_ = () => readFile(join(directory, "console"), "utf8");
  const whenOff = () => until(isOff, { what: `${name} to go off`, timeoutMs: offMs, everyMs: 50 });

  async function cutPower(): Promise<void> {
    if (running !== undefined) killGroup(running);
    await whenOff();
  }

  try {
    await boot();
  } catch (error) {
    await cutPower();
    throw error;
  }
  return {
    name,
    address: ipv4,
    run,
    tryRun,
    writeFile: async (path, content, mode = 0o644) => {
      const script = 'mkdir -p "$(dirname "$1")" && cat > "$1" && chmod "$2" "$1"';
      succeeded(`write ${path}`, await tryRun(["sh", "-c", script, "sh", path, mode.toString(8)], { stdin: content }));
    },
    journal: async (unit) => (await run("journalctl", "-u", unit, "-o", "cat", "--no-pager")).stdout,
    console: console_,
    boot,
    powerOff: async () => {
      await tryRun(["systemctl", "poweroff"]);
      await whenOff();
    },
    cutPower,
    [Symbol.asyncDispose]: async () => {
      await tryExec("ip", [...connect.slice(0, -1), "-O", "exit", `root@${ipv4}`]);
      await cutPower();
      await exec("ip", ["-n", network.netns, "link", "del", port]);
    },
  };
}

/** SSH gives the remote shell one text. */
const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
