import { accessSync, constants, readFileSync } from "node:fs";
import { join } from "node:path";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { deviceOf, readInterfaces } from "../host/interfaces.ts";
import type { MachineFacts } from "./component.ts";

/** Bit of CAP_SYS_RESOURCE in the capability masks of /proc. */
const capSysResource = 1n << 24n;

/** Reads the facts about the machine at the start of k8sd. `root` differs from "/" only in tests. */
export async function inspectMachine(root = "/"): Promise<MachineFacts> {
  const at = (path: string) => join(root, path);
  const [systemd, appArmor, status, size] = await Promise.all([
    exists(at("run/systemd/system")),
    readTextOrEmpty(at("sys/module/apparmor/parameters/enabled")),
    readTextOrEmpty(at("proc/self/status")),
    readSize(at("proc")),
  ]);
  /** An address keeps its value while it is gone. */
  const mtus: Record<string, number> = {};
  const effective = /^CapEff:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  return {
    systemd,
    appArmor: appArmor.trim() === "Y",
    oomScoreAdjustable: effective !== undefined && (BigInt(`0x${effective}`) & capSysResource) !== 0n,
    size,
    get conntrackWritable() {
      const files = ["proc/sys/net/netfilter/nf_conntrack_max", "sys/module/nf_conntrack/parameters/hashsize"];
      return files.every((file) => isWritable(at(file)));
    },
    get mtus() {
      return Object.assign(mtus, readMtus(at("sys/class/net")));
    },
  };
}

async function readSize(proc: string): Promise<MachineFacts["size"]> {
  const read = (file: string) => readTextOrEmpty(join(proc, file));
  const [memory, stat, pids, threads] = await Promise.all([
    read("meminfo"),
    read("stat"),
    read("sys/kernel/pid_max"),
    read("sys/kernel/threads-max"),
  ]);
  return {
    memoryBytes: Number(/^MemTotal:\s*(\d+) kB$/m.exec(memory)?.[1] ?? 0) * 1024,
    cpus: stat.match(/^cpu\d+ /gm)?.length ?? 0,
    tasks: Math.min(Number(pids), Number(threads)),
  };
}

/** Also false for a missing file: without conntrack in the kernel there is nothing to set. */
function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function readMtus(links: string): Readonly<Record<string, number>> {
  const found = readInterfaces().flatMap(({ name, addresses }) => {
    // The interfaces of Pods have only such addresses.
    const lasting = addresses.filter(({ address }) => !address.startsWith("fe80:"));
    const mtu = lasting.length === 0 ? undefined : readMtu(join(links, deviceOf(name), "mtu"));
    return mtu === undefined ? [] : lasting.map(({ address }) => [address, mtu] as const);
  });
  return Object.fromEntries(found);
}

function readMtu(file: string): number | undefined {
  try {
    return Number(readFileSync(file, "utf8"));
  } catch {
    // The interface has just been removed.
    return undefined;
  }
}
