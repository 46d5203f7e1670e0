import { kubectl } from "../expect-node.ts";
import { kill } from "../faults/victim.ts";
import { killGroup } from "../hosts/exec.ts";
import type { Host } from "../hosts/types.ts";
import { addressFromBoot, otherAddress } from "../scenarios/address/addresses.ts";
import { type Cluster, dataDisk } from "./cluster.ts";
import type { Fault, FaultKind } from "./draw.ts";

/** Ends the cause of a lasting fault, which the cluster cannot do itself. */
export type EndFault = () => Promise<unknown>;

type Injector = (host: Host, target: string, cluster: Cluster) => Promise<EndFault | undefined>;

const filler = `${dataDisk}/filler`;
const stallSeconds = 8;
/** A datastore accepts writes on a full disk until its files have to grow. The status does not wait for that. */
const useUpReserve = `
head -c 700000 /dev/urandom > /root/ballast
for _ in $(seq 100); do
  k8s kubectl create configmap "ballast-$(date +%s%N)" -n kube-public --from-file /root/ballast --request-timeout 10s || break
done`;

const injectors: Readonly<Record<FaultKind, Injector>> = {
  "power-cut": async (host) => {
    await host.cutPower();
    return () => host.boot();
  },

  "full-disk": async (host) => {
    // Without space, fallocate fails but keeps what it has allocated.
    await host.tryRun(["fallocate", "--length", "2G", filler]);
    await host.tryRun(["dd", "if=/dev/zero", `of=${filler}`, "bs=1k", "oflag=append", "conv=notrunc"]);
    await host.run("sh", "-c", useUpReserve);
    return () => host.run("rm", filler);
  },

  "truncated-file": (host, files) => damageAtBoot(host, `truncate --no-create --size 0 ${files}`),
  "deleted-file": (host, files) => damageAtBoot(host, `rm -f ${files}`),
  "killed-component": async (host, unit) => void (await kill(host, unit)),

  // A stand-in for a disk that hangs: each sync of the datastore takes seconds.
  "stalled-disk": async (host, unit) => {
    const { stdout: pid } = await host.run("systemctl", "show", "--property=MainPID", "--value", unit);
    const delay = ["-e", "trace=fsync,fdatasync", "-e", `inject=fsync,fdatasync:delay_exit=${stallSeconds}s`];
    const strace = host.spawn(["strace", "-qq", "-f", ...delay, "-o", "/dev/null", "-p", pid.trim()]);
    return async () => {
      await host.tryRun(["pkill", "-x", "strace"]);
      killGroup(strace);
    };
  },

  partition: async (host, how, { hosts }) => {
    if (how === "briefly") {
      await host.partition();
      await new Promise((resolve) => setTimeout(resolve, 20_000));
      return void (await host.heal());
    }
    for (const other of hosts) if (other !== host) await host.partitionFrom(other);
    return () => host.heal();
  },

  "changed-address": async (host, _target, { addresses }) => {
    const address = addresses.get(host.name) === host.address ? otherAddress(host) : host.address;
    if (address === host.address) await host.run("systemctl", "disable", "readdress");
    else await addressFromBoot(host, address);
    await host.powerOff();
    await host.boot();
    addresses.set(host.name, address);
    return undefined;
  },

  // Hosts share the kernel's clock, so the jump reaches only k8sd, its CLI, the SQLite datastore and the API server proxy.
  "clock-jump": async (host, seconds) => {
    await host.clockSkew(Number(seconds));
    return () => host.clockSkew(0);
  },

  "deleted-objects": async (host, objects, { hosts: [founder = host] }) =>
    void (await kubectl(founder, "delete", ...objects.split(" "))),
};

export function inject({ kind, target }: Fault, host: Host, cluster: Cluster): Promise<EndFault | undefined> {
  return injectors[kind](host, target, cluster);
}

/** Cuts the power, and runs a command at the next boot before any service starts. A test host's power cut alone loses no data. */
async function damageAtBoot(host: Host, command: string): Promise<undefined> {
  const unit = [
    "[Unit]",
    "DefaultDependencies=no",
    "Before=sysinit.target",
    `RequiresMountsFor=${dataDisk}`,
    "[Service]",
    "Type=oneshot",
    `ExecStart=/bin/sh -c '${command}'`,
    "[Install]",
    "WantedBy=sysinit.target",
  ];
  await host.writeFile("/etc/systemd/system/damage.service", `${unit.join("\n")}\n`);
  await host.run("systemctl", "enable", "--no-reload", "damage");
  await host.cutPower();
  await host.boot();
  await host.run("systemctl", "disable", "--no-reload", "damage");
  return undefined;
}
